/** Runs the continuous queries that the mnode leader assigns to this dnode. */
import { systemClock, type Config, type Logger, type ResourcePool } from '@tdnode/common';
import type { StreamProgress } from '@tdnode/contracts';
import type { Dnode } from '@tdnode/dnode';
import { StreamRunner, type TransferRunner } from '@tdnode/streams';
import type { DataService, MergeThreads, SelectEnvironment } from '@tdnode/coordinator';
import { queryMemoryBytes } from './memory-limit.ts';

/** The session that removes a finished query from the mnode. */
const ROOT = { user: 'root', db: undefined, timezone: 'UTC', dialect: 2 } as const;

/** What continuous queries and pipes read with. */
export function backgroundEnvironment(
  config: Config,
  dnode: Dnode,
  { pool, merges }: { readonly pool: ResourcePool; readonly merges: MergeThreads },
): SelectEnvironment {
  return {
    mnode: dnode.mnode,
    vnodes: dnode.vnodes,
    featureLevel: dnode.features.current,
    version: config.version,
    keepColumnName: config.keepColumnName === 1,
    memoryBudgetBytes: queryMemoryBytes(config),
    clock: systemClock,
    pool,
    merges,
  };
}

/**
 * Starts the runner. The delays in `config` are read once, while `isOn` can pause and resume it at
 * runtime.
 */
export function startStreams(
  config: Config,
  dnode: Dnode,
  parts: {
    readonly logger: Logger;
    readonly isOn: () => boolean;
    /** Read by `show streams`. */
    readonly progress: Map<number, StreamProgress>;
    readonly environment: SelectEnvironment;
    /** The coordinator, which writes the results. */
    readonly service: DataService;
    /** Shares the runner's tick, whatever `isOn` returns. */
    readonly transfers: TransferRunner;
  },
): StreamRunner {
  const { logger, isOn, progress, environment, service } = parts;
  const runner = new StreamRunner({
    environment,
    writer: service,
    clock: systemClock,
    logger,
    definitions: () => dnode.streams,
    isOn,
    finish: async ({ id }) => void (await dnode.mnode.execute(`kill stream ${id}`, ROOT)),
    delays: {
      ratio: config.streamCompDelayRatio,
      maxMs: config.maxStreamCompDelay,
      firstMs: config.maxFirstStreamCompDelay,
      retryMs: config.retryStreamCompDelay,
    },
    progress,
  });
  runner.start(() => parts.transfers.tick());
  return runner;
}
