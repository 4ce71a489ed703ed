/** A component's name and a probe that resolves while the component is healthy. */
export interface Part {
  readonly name: string;
  readonly ask: () => Promise<void>;
}

/** Shorter than the timeout of a load balancer's health check. */
const ANSWER_MS = 1_500;

/**
 * Probes all components concurrently, so that healthy ones cannot mask a dead one. Rejects with the
 * first failure, or with an error that names the components that did not respond in time.
 */
export async function askParts(parts: readonly Part[], answerMs = ANSWER_MS): Promise<void> {
  const silent = new Set(parts);
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => {
      const names = [...silent].map(({ name }) => name).join(', ');
      reject(new Error(`no answer from ${names}`));
    }, answerMs);
  });
  const answers = parts.map(async (part) => {
    await part.ask();
    silent.delete(part);
  });
  try {
    await Promise.race([Promise.all(answers), late]);
  } finally {
    clearTimeout(timer);
  }
}
