/** Turns the settings that an engine was started with into its services. */
import { MemoryLedger, ResourcePool, spillDisk, type Logger } from '@tdnode/common';
import { sharedLevel } from '@tdnode/contracts';
import { runFragment } from '@tdnode/query';
import { CLUSTER_STATE_BYTES, ClusterStateCell } from './cluster-state.ts';
import type { EngineServices } from './engine.ts';
import type { EngineData, EngineHost } from './start-engines.ts';
import { droppedVnodes } from './vnode-folder.ts';

/** How often vnode_bak/, which keeps dropped vnodes, is checked for those that have expired. */
const DROPPED_PURGE_INTERVAL_MS = 60_000;

function stateOf({ clusterState }: EngineData): Int32Array {
  return new Int32Array(clusterState ?? new SharedArrayBuffer(CLUSTER_STATE_BYTES));
}

/** Returns all that an engine needs, except the way to its client. */
export function engineServicesOf(
  data: EngineData,
  { fs, clock, scheduler }: EngineHost,
  logger: Logger,
): Omit<EngineServices, 'post'> {
  const { dataDir, keepDropped, count, featureLevel, dnodeId } = data;
  const state = stateOf(data);
  const pool = data.memory && new ResourcePool(data.memory);
  return {
    place: { fs, dataDir, keepDropped },
    secondaryDirs: data.secondaryDirs,
    placementLock: data.placementLock,
    clocksAgree: () => Atomics.load(state, ClusterStateCell.isOnline) === 1,
    ...(featureLevel === undefined ? {} : { featureLevel: sharedLevel(featureLevel) }),
    clock,
    logger,
    scheduler,
    runFragment,
    pool,
    scratch: pool && data.spill && spillDisk(pool, data.spill, fs),
    index: data.index,
    count,
    ledger: data.ledger === undefined ? MemoryLedger.of(count) : new MemoryLedger(data.ledger),
    scrubRate: data.scrubRate,
    archiveBytes: () => Atomics.load(state, ClusterStateCell.archiveMiB) * 1024 ** 2,
    hasArbitrator: () => Atomics.load(state, ClusterStateCell.hasArbitrator) === 1,
    electionTimeoutMs: data.electionTimeoutMs,
    ...(dnodeId === undefined ? {} : { dnodeId }),
  };
}

/** If it is this engine's task, removes expired vnodes from vnode_bak/, now and periodically. */
export function startPurgingDropped(
  data: EngineData,
  { place, clock, logger }: Pick<EngineServices, 'place' | 'clock' | 'logger'>,
): void {
  if (!data.purgesDropped) return;
  const state = stateOf(data);
  const dropGraceMs = (): number => Atomics.load(state, ClusterStateCell.dropGraceSeconds) * 1000;
  for (const dataDir of [data.dataDir, ...data.secondaryDirs]) {
    const dropped = droppedVnodes({ ...place, dataDir }, { clock, logger }, dropGraceMs);
    dropped.tick();
    clock.every(DROPPED_PURGE_INTERVAL_MS, () => dropped.tick());
  }
}
