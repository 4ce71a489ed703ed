/** Collects the bugs that servers in this process report, so that each fails a test. */
import { listenForBugs } from '@tdnode/common';

/** The process has one listener, which all open clusters share. */
let listening: { users: number; readonly stop: () => void } | undefined;
const stacks: string[] = [];

/** Starts to collect. The returned function ends that, and throws if a bug was reported. */
export function watchForBugs(): () => void {
  const shared = (listening ??= { users: 0, stop: listenForBugs((stack) => stacks.push(stack)) });
  shared.users++;
  return () => {
    if (--shared.users === 0) {
      shared.stop();
      listening = undefined;
    }
    const found = stacks.splice(0);
    if (found.length > 0) throw new Error(`a server has reported a bug:\n${found.join('\n')}`);
  };
}
