/**
 * Settles like `work`, or resolves with undefined after `ms`. The work continues, and its later
 * outcome is ignored.
 */
export async function waitAtMost<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<undefined>((resolve) => {
    // If this thread was blocked, the result may be queued. The second timer lets it be read first.
    timer = setTimeout(() => setTimeout(() => resolve(undefined), 0), ms);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
