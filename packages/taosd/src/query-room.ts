/** How much of the host queries may take. */
import { parameters, systemResources, type Config } from '@tdnode/common';
import { QueryRoom } from '@tdnode/taosc';

const MIB = 1024 ** 2;
const GIB = 1024 ** 3;

/** What all queries of a dnode may hold in memory when `queryBufferSize` says nothing. */
const MEMORY_BYTES = 512 * MIB;

/** One query never leaves the others without. */
const SHARE_OF_ONE = 1 / 2;

/** The most that the default takes of a cgroup memory limit; the rest is for write buffers and threads. */
const SHARE_OF_LIMIT = 1 / 4;

function memoryBytes(
  { queryBufferSize }: Config,
  limitBytes = systemResources().memoryLimitBytes(),
): number {
  if (queryBufferSize >= 0) return queryBufferSize * MIB;
  return Math.min(MEMORY_BYTES, Math.floor((limitBytes * SHARE_OF_LIMIT) / MIB) * MIB);
}

/** What all queries of this dnode share. */
export function queryRoom(config: Config): QueryRoom {
  const { dataDir, tempDir, maxTmpDirGB, minimalTmpDirGB } = config;
  return QueryRoom.of(memoryBytes(config), maxTmpDirGB * GIB, {
    folder: tempDir === parameters.tempDir.default ? `${dataDir}/tmp` : tempDir,
    reserveBytes: minimalTmpDirGB * GIB,
  });
}

/** Bytes that one query may hold at the coordinator, and in each fragment. `limitBytes` replaces the cgroup memory limit. */
export function queryMemoryBytes(config: Config, limitBytes?: number): number {
  return memoryBytes(config, limitBytes) * SHARE_OF_ONE;
}
