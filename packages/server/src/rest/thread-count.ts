import type { Config, Logger } from '@tdnode/common';

/** With fewer cores, a single HTTP thread is the default. */
const CORES_MIN = 4;
/** More threads would send more lookups than the main thread can answer. */
const THREADS_MAX = 8;

/**
 * Returns the number of threads that serve REST, including the main thread. If `httpWorkers` is 0,
 * this is one below four cores and otherwise one per two cores, up to eight.
 */
export function httpThreadCount(
  { httpWorkers, http }: Pick<Config, 'httpWorkers' | 'http'>,
  cores: number,
  logger: Logger,
): number {
  if (http !== 1) return 1;
  const wanted =
    httpWorkers > 0 ? httpWorkers : cores < CORES_MIN ? 1 : Math.min(THREADS_MAX, cores >> 1);
  if (wanted === 1 || process.platform === 'linux') return wanted;
  logger.warn('HTP', 'httpWorkers needs Linux: one thread serves REST');
  return 1;
}
