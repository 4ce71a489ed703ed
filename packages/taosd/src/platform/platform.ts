import {
  collectWhenTight,
  residentBytes,
  systemClock,
  systemResources,
  type Config,
  type FileLogger,
  type ReloadableRemotes,
} from '@tdnode/common';
import { MergeThreads } from '@tdnode/coordinator';
import { directRoute } from '@tdnode/rpc';
import { spillFolderOf, type Platform } from '@tdnode/server';
import { startEngineThreads } from '@tdnode/vnode';
import { startHttpWorkers } from '../http-workers/http-workers.ts';
import { watchThreads } from '../watchdog/thread-stalls.ts';
import { WatchedDisks } from '../watchdog/watched-disks.ts';
import { HeapTrimmer } from './heap-trimmer.ts';
import { waitUntilIdle } from './wait-until-idle.ts';

/** What the daemon has opened and found out before the server starts. */
interface Findings extends Pick<Platform, 'fileParameters'> {
  readonly log: FileLogger;
  readonly remotes: ReloadableRemotes;
  readonly secondaryDirs: readonly string[];
  readonly isNewCluster: boolean;
  readonly isFqdnLocal: boolean;
}

/** The platform of a server that has this process to itself: real time, disks and threads. */
export function processPlatform(config: Config, findings: Findings): Platform {
  const { log, remotes, secondaryDirs, isNewCluster, isFqdnLocal } = findings;
  const trimmer = new HeapTrimmer(systemClock, log);
  return {
    clock: systemClock,
    log,
    remotes,
    fileParameters: findings.fileParameters,
    isNewCluster,
    network: { isFqdnLocal, route: directRoute },
    resources: {
      cores: (memoryBytes) => systemResources().cores(memoryBytes),
      residentBytes,
      trimHeaps: () => void trimmer.trimIfDue(),
    },
    threads: {
      startEngines: startEngineThreads,
      startMerges: (pool, logger) => MergeThreads.over(pool, spillFolderOf(config), logger),
      startHttpWorkers,
      watch: (pool, onStall) => {
        watchThreads(onStall);
        collectWhenTight(pool);
      },
      untilIdle: waitUntilIdle,
    },
    openDisks: (users) => new WatchedDisks({ config, secondaryDirs, ...users }),
  };
}
