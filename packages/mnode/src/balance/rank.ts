/** Scores an item; true counts as 1. */
type Criterion<T> = (item: T) => number | boolean;

/**
 * Returns the item that scores highest. Each criterion breaks the ties of those before it, and then
 * the first item wins.
 */
export function highestBy<T>(
  items: readonly T[],
  criteria: readonly Criterion<T>[],
): T | undefined {
  let best = items;
  for (const criterion of criteria) {
    const scores = best.map((item) => Number(criterion(item)));
    const highest = Math.max(...scores);
    best = best.filter((_, i) => scores[i] === highest);
  }
  return best[0];
}
