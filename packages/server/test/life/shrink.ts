import type { History } from './history.ts';
import { play, type Failure } from './play.ts';

/** Leaves out observers, the ageing and ever fewer steps, as long as the same observer still fails. */
export async function shrink(history: History, failure: Failure): Promise<Failure> {
  const { observer } = failure;
  let shortest = { ...history, steps: history.steps.slice(0, failure.steps) };
  let last = failure;
  const attempt = async (change: Partial<History>): Promise<void> => {
    const shorter = { ...shortest, ...change };
    const found = (await play(shorter, { isImpatient: true })).failures.find(
      (one) => one.observer === observer,
    );
    if (found === undefined) return;
    shortest = { ...shorter, steps: shorter.steps.slice(0, found.steps) };
    last = found;
  };
  await attempt({ observers: observer === undefined ? [] : [observer] });
  if (history.isAged) await attempt({ isAged: false });
  for (let size = Math.ceil(shortest.steps.length / 2); size > 0; size >>= 1)
    for (let at = shortest.steps.length - size; at >= 0; at -= size)
      await attempt({ steps: shortest.steps.toSpliced(at, size) });
  return last;
}
