/** Starts the engine threads of a dnode. They run the built code: a worker cannot load TypeScript. */
import { Worker } from 'node:worker_threads';
import { threadEntry } from '@tdnode/common';
import type { Logger, MemoryLedger, SharedPool, PoolPlace } from '@tdnode/common';
import { EngineClient } from './engine-client.ts';
import { nodeScheduler, type EnginePort, type StartEngine } from './port.ts';
import type { FromEngine } from './protocol.ts';

/** How the engines of a dnode are started. */
export interface EngineThreadsOptions {
  readonly dataDir: string;
  /** See `DiskServices`. */
  readonly secondaryDirs?: readonly string[];
  /** Threads; one per core. */
  readonly engines: number;
  /** Whether a dropped vnode is kept in vnode_bak/ (`vnodeBak`). */
  readonly keepDropped: boolean;
  /** Free space below which nothing that was removed is kept (`minimalDataDirGB`). */
  readonly reserveBytes?: number;
  /** How long a drop can be undone; omitted: 0. */
  readonly dropGraceMs?: number;
  /** See `VnodeServices.archiveBytes`. */
  readonly archiveBytes?: number;
  /** Bytes per second that the scrub may read, over all engines; omitted or 0: no scrub. */
  readonly scrubRate?: number;
  /**
   * Its first byte is 1 while the cluster hears this dnode: it hears nobody whose clock is off by minutes. Its second
   * counts confirmations (`VnodeServices.confirmations`). Left out: there is no cluster.
   */
  readonly heard?: SharedArrayBuffer;
  /** See `sharedLevel`. Omitted: there is no cluster. */
  readonly featureLevel?: SharedArrayBuffer;
  readonly logger: Logger;
  /** Which dnode this is; left out: not known yet (`EngineClient.identify`). */
  readonly dnodeId?: number;
  /** Whether taos.cfg names an arbitrator. */
  readonly hasArbitrator?: boolean;
  /** `electionTimeout` of taos.cfg; left out: its default. */
  readonly electionTimeoutMs?: number | undefined;
  /** See `EngineClientServices`. */
  readonly onLost?: (error: Error) => void;
  /** The memory that queries share; left out: each fragment has its own budget alone. */
  readonly queryPool?: SharedPool;
  /** The engines' share of the memory limit, with a row for each; left out: only `cache` × `blocks` limits memtables. */
  readonly ledger?: MemoryLedger;
}

/** What a thread is told at its start. */
export interface ThreadData {
  readonly dataDir: string;
  readonly secondaryDirs: readonly string[];
  readonly placementLock: SharedArrayBuffer;
  readonly keepDropped: boolean;
  readonly reserveBytes: number;
  readonly dropGraceMs: number;
  readonly archiveBytes: number;
  /** This engine's share. */
  readonly scrubRate: number;
  readonly heard: SharedArrayBuffer;
  readonly featureLevel: SharedArrayBuffer | undefined;
  readonly index: number;
  readonly count: number;
  readonly dnodeId: number | undefined;
  readonly hasArbitrator: boolean;
  readonly electionTimeoutMs: number | undefined;
  readonly memory: PoolPlace | undefined;
  readonly ledger: SharedArrayBuffer | undefined;
}

/** Starts the threads; resolves when all vnodes on disk are open (or known not to be). */
export function startEngineThreads(options: EngineThreadsOptions): Promise<EngineClient> {
  const { dataDir, keepDropped, engines: count, logger, onLost, queryPool } = options;
  const { hasArbitrator = false, secondaryDirs = [] } = options;
  const placementLock = new SharedArrayBuffer(4);
  const { reserveBytes = 0, heard = new SharedArrayBuffer(1) } = options;
  const starts = Array.from({ length: count }, (_, index): StartEngine => {
    return (dnodeId = options.dnodeId) => {
      const memory = queryPool?.newPlace();
      const data = {
        dataDir,
        secondaryDirs,
        placementLock,
        keepDropped,
        reserveBytes,
        dropGraceMs: options.dropGraceMs ?? 0,
        archiveBytes: options.archiveBytes ?? 0,
        scrubRate: (options.scrubRate ?? 0) / count,
        heard,
        featureLevel: options.featureLevel,
        index,
        count,
        dnodeId,
        hasArbitrator,
        electionTimeoutMs: options.electionTimeoutMs,
        memory,
        ledger: options.ledger?.buffer,
      };
      return threadPort(data, () => memory && queryPool?.forget(memory));
    };
  });
  return EngineClient.start(starts, {
    scheduler: nodeScheduler,
    logger,
    queueBytes: options.ledger?.limits.writes,
    ...(onLost === undefined ? {} : { onLost }),
  });
}

/**
 * An engine's short-lived memory: what one drain makes dies with it. V8's default of 48 costs 4 MiB more an idle
 * engine and 20 to 30 MiB under load, and saves no CPU (I1 to I3 of the benchmark, A/B).
 */
const YOUNG_GENERATION_MIB = 4;

/** `ended` is called when the thread is no more. */
function threadPort(data: ThreadData, ended: () => void): EnginePort {
  // No flags of the parent's: a test runner's would have the thread load sources instead of the built code.
  const worker = new Worker(threadEntry(new URL('./engine-thread.js', import.meta.url)), {
    workerData: data,
    execArgv: [],
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB },
  });
  worker.once('exit', ended);
  let isEnding = false;
  return {
    post: (message, transfer) => worker.postMessage(message, transfer as ArrayBuffer[]),
    listen: (receive) => void worker.on('message', (message: FromEngine) => receive(message)),
    onGone: (gone) => {
      let cause: Error | undefined;
      worker.on('error', (error: Error) => (cause = error));
      // Only now nothing of it writes any more.
      worker.on('exit', (code) => {
        if (!isEnding) gone(cause ?? new Error(`exit code ${code}`));
      });
    },
    terminate: async () => {
      isEnding = true;
      await worker.terminate();
    },
  };
}
