import type { Clock, Config, FileSystem } from '@tdnode/common';
import type { Route } from '@tdnode/rpc';
import { spillFolderOf, type Platform } from '@tdnode/server';
import { startLocalEngines, type EngineHost } from '@tdnode/vnode';
import type { MemoryFileSystem } from '@tdnode/testkit';
import { localMerges } from './local-merges.ts';
import { localDisks } from './local-disks.ts';

/** On every machine, so that placement does not depend on it. */
const CORES = 2;

interface Parts extends Pick<Platform, 'clock' | 'log' | 'remotes' | 'fileParameters'> {
  readonly fs: MemoryFileSystem;
  readonly route: Route;
  readonly walSegmentBytes: number | undefined;
  readonly gatherMs?: () => number;
}

/** The platform of a server that shares the test's thread. Only its sockets are real. */
export function localPlatform(config: Config, parts: Parts): Platform {
  const { fs, clock, log, remotes, route, walSegmentBytes: segmentBytes } = parts;
  const disks = localDisks(config, fs, { clock, logger: log, gatherMs: parts.gatherMs });
  const host = {
    ...engineHost(disks.fs, clock),
    ...(segmentBytes !== undefined && { segmentBytes }),
  };
  return {
    clock,
    log,
    remotes,
    fileParameters: parts.fileParameters,
    isNewCluster: false,
    network: { isFqdnLocal: true, route },
    resources: {
      cores: () => CORES,
      // The process also holds the test and other servers, so only tracked memory counts.
      residentBytes: () => 0,
      trimHeaps: () => {},
    },
    threads: {
      startEngines: (options) => startLocalEngines(options, host),
      startMerges: (pool, logger) => localMerges(pool, { ...spillFolderOf(config), fs }, logger),
      startHttpWorkers: async () => undefined,
      watch: () => {},
      // Nothing is loaded ahead of its first use, since most tests never use it.
      untilIdle: () => new Promise(() => {}),
    },
    openDisks: () => disks,
  };
}

function engineHost(fs: FileSystem, clock: Clock): EngineHost {
  return {
    fs,
    clock,
    scheduler: {
      soon: (task) => void setImmediate(task),
      later: (ms, task) => {
        const timer = clock.after(ms, task);
        return () => timer.cancel();
      },
    },
  };
}
