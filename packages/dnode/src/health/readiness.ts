/** A component's name and a probe that resolves while the component is healthy. */
export interface ReadinessCheck {
  readonly name: string;
  readonly probe: () => Promise<void>;
}

/** Shorter than the timeout of a load balancer's health check. */
const PROBE_TIMEOUT_MS = 1_500;

/**
 * Probes all components concurrently, so that healthy ones cannot mask a dead one. Rejects with the
 * first failure, or with an error that names the components that did not respond in time.
 */
export async function checkReadiness(
  checks: readonly ReadinessCheck[],
  timeoutMs = PROBE_TIMEOUT_MS,
): Promise<void> {
  const pending = new Set(checks);
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => {
      const names = [...pending].map(({ name }) => name).join(', ');
      reject(new Error(`no answer from ${names}`));
    }, timeoutMs);
  });
  const answers = checks.map(async (check) => {
    await check.probe();
    pending.delete(check);
  });
  try {
    await Promise.race([Promise.all(answers), late]);
  } finally {
    clearTimeout(timer);
  }
}
