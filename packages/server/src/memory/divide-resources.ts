import type { Config, Logger, ResourcePool } from '@tdnode/common';
import type { Platform } from '../platform.ts';
import { httpThreadCount } from '../rest/thread-count.ts';
import { MemoryGovernor } from './memory-governor.ts';
import { capsOf, createPool, reducedSettings } from './memory-limit.ts';

const MIB = 1024 ** 2;

interface Shares {
  readonly cores: number;
  readonly httpThreads: number;
  readonly engines: number;
  readonly pool: ResourcePool;
  readonly memory: MemoryGovernor;
}

/** Sizes the threads for the memory limit and starts enforcing it. Throws StartupError. */
export function divideResources(
  config: Config,
  { clock, resources }: Pick<Platform, 'clock' | 'resources'>,
  logger: Logger,
): Shares {
  const caps = capsOf(config);
  const cores = resources.cores(caps.total);
  const mebibytes = Math.round(caps.total / MIB);
  logger.info('DND', `usable resources: ${cores} cores, ${mebibytes} MiB of memory`);
  for (const line of reducedSettings(config, caps)) logger.warn('DND', line);
  const httpThreads = httpThreadCount(config, cores, logger);
  const pool = createPool(config, httpThreads);
  const engines = Math.max(1, Math.round(cores * config.numOfThreadsPerCore));
  const memory = new MemoryGovernor({
    caps,
    engines,
    pool,
    clock,
    logger,
    resident: () => resources.residentBytes(),
    trimHeaps: () => resources.trimHeaps(),
  });
  memory.start();
  return { cores, httpThreads, engines, pool, memory };
}
