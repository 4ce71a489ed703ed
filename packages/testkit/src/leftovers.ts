/** What a test file has left open. Files share a process, so `setup.ts` closes it before the next begins. */

const leftovers = new Set<() => Promise<void>>();

/** Calls `close` after the file's last test. Returns the function that revokes this. */
export function closeAfterFile(close: () => Promise<void>): () => void {
  leftovers.add(close);
  return () => void leftovers.delete(close);
}

/** Closes everything, and then throws the first failure. */
export async function closeLeftovers(): Promise<void> {
  const outcomes = await Promise.allSettled([...leftovers].map((close) => close()));
  leftovers.clear();
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
}
