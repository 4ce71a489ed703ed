import type { History } from './history.ts';
import { playSimulated, type SimulatedOutcome } from './play-simulated.ts';

/**
 * Leaves out observers, the ageing and ever fewer steps, as long as the same observer still fails.
 * After `maxMs`, it returns the shortest history so far.
 */
export async function shrink(
  history: History,
  failed: SimulatedOutcome,
  maxMs: number,
): Promise<SimulatedOutcome> {
  const { observer, steps } = failed.failure!;
  let shortest = { ...history, steps: history.steps.slice(0, steps) };
  let last = failed;
  const endsAt = performance.now() + maxMs;
  const attempt = async (change: Partial<History>): Promise<void> => {
    if (performance.now() > endsAt) return;
    const shorter = { ...shortest, ...change };
    const outcome = await playSimulated(shorter);
    if (outcome.failure === undefined || outcome.failure.observer !== observer) return;
    shortest = { ...shorter, steps: shorter.steps.slice(0, outcome.failure.steps) };
    last = outcome;
  };
  await attempt({ observers: observer === undefined ? [] : [observer] });
  if (history.isAged) await attempt({ isAged: false });
  for (let size = Math.ceil(shortest.steps.length / 2); size > 0; size >>= 1)
    for (let at = shortest.steps.length - size; at >= 0; at -= size)
      await attempt({ steps: shortest.steps.toSpliced(at, size) });
  return last;
}
