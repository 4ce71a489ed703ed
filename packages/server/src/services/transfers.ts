/** Wires up the sources and pipes that the mnode leader assigns to this dnode. */
import type { RemoteChange } from '@tdnode/common';
import type { TransferDefinition } from '@tdnode/contracts';
import { sourceRunner } from '@tdnode/mqtt';
import { runPipe } from '@tdnode/pipes';
import { parseStored } from '@tdnode/sql';
import { TransferRunner, type RunTransfer } from '@tdnode/streams';
import type { Core } from '../core.ts';

type Parts = Pick<
  Core,
  | 'config'
  | 'remotes'
  | 'clock'
  | 'logger'
  | 'dnode'
  | 'coordinator'
  | 'environment'
  | 'transferRuns'
>;

/** Creates the runner. A transfer starts again when its broker or target changes. */
export function newTransfers(parts: Parts): TransferRunner {
  let runSource: RunTransfer | undefined;
  const runner = new TransferRunner({
    clock: parts.clock,
    logger: parts.logger,
    definitions: () => parts.dnode.transfers,
    progress: parts.transferRuns,
    run: {
      source: (run) => {
        // Not before a source runs, since this loads the package.
        runSource ??= sourceRunner({
          data: parts.coordinator,
          clock: parts.clock,
          brokers: () => parts.remotes.of('mqttBroker'),
        });
        return runSource(run);
      },
      pipe: (run) =>
        runPipe(run, {
          environment: parts.environment,
          data: parts.coordinator,
          checkIntervalMs: parts.config.pipeCheckInterval * 1000,
          targets: parts.remotes.of('pipeTarget'),
        }),
    },
  });
  parts.remotes.onChange((changes) => {
    runner.restart((definition) => changes.some((change) => usesRemote(definition, change)));
  });
  return runner;
}

function usesRemote(definition: TransferDefinition, { parameter, name }: RemoteChange): boolean {
  const statement = parseStored(definition);
  if (statement.kind === 'createSource')
    return parameter === 'mqttBroker' && statement.broker === name;
  return statement.kind === 'createPipe' && parameter === 'pipeTarget' && statement.target === name;
}
