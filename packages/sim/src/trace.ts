/** Logs a core's inputs and outputs, one per line, to debug a failed seed. */
import type { Core, Input, Output } from '@tdnode/sync';
import { changedCore } from './observed-core.ts';

/** Receives one line. */
export type Trace = (line: string) => void;

/** Wraps `core` so that its steps are written to `trace`. `prefix` starts each line. */
export function tracedCore(core: Core, prefix: () => string, trace: Trace): Core {
  let before = '';
  const traceStep = (output: Output, input: Input | 'start'): Output => {
    const { role, term, commit, appliable, acknowledged, messages, ...actions } = output;
    const what =
      input === 'start' ? 'start' : textOf(input.kind === 'message' ? input.message : input);
    const state = `${role} term ${term} commit ${commit} appliable ${appliable} acknowledged ${acknowledged}`;
    const isQuiet = input !== 'start' && input.kind === 'tick' && messages.length === 0;
    if (isQuiet && state === before && Object.keys(actions).length === 0) return output;
    before = state;
    trace(`${prefix()} ${what}`);
    trace(`${prefix()}   = ${state} ${textOf(actions)}`);
    for (const message of messages) trace(`${prefix()}   > ${textOf(message)}`);
    return output;
  };
  return changedCore(core, traceStep);
}

function textOf(value: object): string {
  return JSON.stringify(value).replaceAll('"', '');
}
