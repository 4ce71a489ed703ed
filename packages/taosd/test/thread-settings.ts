import { systemResources } from '@tdnode/common';
import type { Settings } from '@tdnode/launch';

const ENGINES = 2;
const MIB = 1024 ** 2;

/**
 * The parameters that give a server the same threads on every machine: two engines, and one HTTP thread or
 * `TDNODE_HTTP_WORKERS`. taos.cfg counts engines per usable core, and those depend on the server's `memoryLimit`.
 */
export function threadSettings(settings: Settings): Record<string, string | number> {
  const resources = systemResources();
  const limitMib = Number(settings['memoryLimit'] ?? 0);
  const memoryBytes = resources.memoryLimitBytes(limitMib > 0 ? limitMib * MIB : undefined);
  return {
    httpWorkers: process.env['TDNODE_HTTP_WORKERS'] ?? 1,
    numOfThreadsPerCore: ENGINES / resources.cores(memoryBytes),
  };
}
