/** What a test file has left open. Files share a process, so `setup.ts` closes it before the next begins. */

const leftovers = new Set<() => Promise<void>>();
const removals: (() => void)[] = [];

/** Calls `close` after the file's last test. Returns the function that revokes this. */
export function closeAfterFile(close: () => Promise<void>): () => void {
  leftovers.add(close);
  return () => void leftovers.delete(close);
}

/** Calls `remove` after everything is closed, so that no server loses files that it still uses. */
export function removeAfterFile(remove: () => void): void {
  removals.push(remove);
}

/** Closes everything, and then throws the first failure. */
export async function closeLeftovers(): Promise<void> {
  const outcomes = await Promise.allSettled([...leftovers].map((close) => close()));
  leftovers.clear();
  for (const remove of removals.splice(0)) remove();
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
}
