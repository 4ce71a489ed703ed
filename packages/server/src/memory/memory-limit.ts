/** The memory limit of this dnode and the caps within it, from taos.cfg, the cgroup and the host. */
import {
  PAGE_BYTES,
  ResourcePool,
  freeMinimumOf,
  memoryCaps,
  parameters,
  systemResources,
  type SpillFolder,
} from '@tdnode/common';
import type { Config, MemoryCaps } from '@tdnode/common';
import { StartupError } from '../startup-error.ts';

const MIB = 1024 ** 2;
const GIB = 1024 ** 3;

/** An idle server uses almost half of this. */
const MIN_LIMIT_MB = 256;

/** The share of query memory that one query may use, so that it cannot starve the others. */
const MAX_QUERY_SHARE = 1 / 2;

/**
 * The merge threads that compute at once, for each HTTP thread. With eight, untracked memory (copies
 * during array growth, V8's own) reached 300 MiB.
 */
const MAX_COMPUTING = 4;

type Resources = Pick<ReturnType<typeof systemResources>, 'memoryLimitBytes'>;

/** Computes the memory caps. Throws StartupError if `memoryLimit` is too small for a server. */
export function capsOf(
  { memoryLimit, queryBufferSize }: Config,
  resources: Resources = systemResources(),
): MemoryCaps {
  if (memoryLimit > 0 && memoryLimit < MIN_LIMIT_MB)
    throw new StartupError(`memoryLimit ${memoryLimit} must be 0 or at least ${MIN_LIMIT_MB} (MB)`);
  const total = resources.memoryLimitBytes(memoryLimit > 0 ? memoryLimit * MIB : undefined);
  return memoryCaps(total, queryBufferSize >= 0 ? queryBufferSize * MIB : undefined);
}

/** Returns a warning for each parameter that exceeds the available memory. */
export function reducedSettings(config: Config, caps: MemoryCaps): string[] {
  const settings = [
    ['memoryLimit', caps.total, 'the memory of the cgroup or the host'],
    ['queryBufferSize', caps.queries, 'three quarters of the memory limit'],
  ] as const;
  return settings
    .filter(([name, bytes]) => config[name] * MIB > bytes)
    .map(
      ([name, bytes, why]) =>
        `${name} ${config[name]} is reduced to ${Math.floor(bytes / MIB)} MB, ${why}`,
    );
}

/** Creates the pool of memory and spill space that all accounts of this dnode draw on. */
export function createPool(config: Config, httpThreads: number): ResourcePool {
  const { queries, buffers, bodies } = capsOf(config);
  const user = config.userMemoryLimit === 0 ? Infinity : config.userMemoryLimit * MIB;
  return ResourcePool.of({
    queries,
    buffers,
    input: bodies,
    threads: httpThreads * MAX_COMPUTING * PAGE_BYTES,
    disk: config.maxTmpDirGB * GIB,
    user,
    maxWaitMs: config.queueTimeout * 1000,
  });
}

/** Returns where queries keep their temporary files. */
export function spillFolderOf(config: Config): SpillFolder {
  const { dataDir, tempDir } = config;
  const folder = tempDir === parameters.tempDir.default ? `${dataDir}/tmp` : tempDir;
  return {
    folder,
    minimum: freeMinimumOf(config, 'minimalTmpDirGB'),
    dataMinimum: freeMinimumOf(config, 'minimalDataDirGB'),
  };
}

/** Bytes that one query may hold at the coordinator, and in each fragment. */
export function queryMemoryBytes(config: Config, resources?: Resources): number {
  return capsOf(config, resources).queries * MAX_QUERY_SHARE;
}
