/** How many threads serve REST clients (`httpWorkers`). */
import type { Config, Logger } from '@tdnode/common';

/** Fewer cores have enough to do with one door. */
const CORES_MIN = 4;
/** More doors than this ask more of the main thread than it can pass on. */
const DOORS_MAX = 8;

/** The number that taos.cfg names; 0: one below four cores, else one for two cores. */
export function doorCount(
  { httpWorkers, http }: Pick<Config, 'httpWorkers' | 'http'>,
  cores: number,
  logger: Logger,
): number {
  if (http !== 1) return 1;
  const wanted =
    httpWorkers > 0 ? httpWorkers : cores < CORES_MIN ? 1 : Math.min(DOORS_MAX, cores >> 1);
  if (wanted === 1 || process.platform === 'linux') return wanted;
  logger.warn('HTP', 'httpWorkers needs Linux: one thread serves REST');
  return 1;
}
