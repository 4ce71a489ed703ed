/** Reads the folder of a replica that is not open, without modifying it. */
import { ByteReader, CorruptionError, type FileSystem } from '@tdnode/common';
import { firstLogVersion, visitIntactRecords } from '@tdnode/wal';
import { decodeConfig } from '../core/config-codec.ts';
import type { Config } from '../core/types.ts';
import { InternalRecordType } from './replica-log.ts';
import { loadState } from './replica-state.ts';

/** The membership and log range found in a replica's folder. */
export interface ReplicaSummary {
  /** The latest config in the log or the snapshot metadata. */
  readonly config: Config;
  /** The latest version in the log or the snapshot metadata. */
  readonly lastVersion: number;
  /** The log has every version after this one. */
  readonly logStart: number;
  /** Whether the log has lost its end, and no leader has restored it yet. */
  readonly hasCutTail: boolean;
}

/**
 * Summarizes `folder`. Returns undefined if it has no state file, as for an unreplicated vnode.
 * Throws CorruptionError.
 */
export function inspectReplica(fs: FileSystem, folder: string): ReplicaSummary | undefined {
  const state = loadState(fs, folder);
  if (state === undefined) return undefined;
  const snapshotMeta = state.snapshotMetas.at(-1)!;
  let { config } = snapshotMeta.config;
  let lastVersion = snapshotMeta.version;
  visitIntactRecords(fs, `${folder}/wal`, ({ version, type, payload }) => {
    if (version <= snapshotMeta.version) return;
    lastVersion = version;
    if (type === InternalRecordType.config) config = decodeConfig(new ByteReader(payload));
  });
  // Opening a log removes flushed segments but leaves their snapshot metadata in the state file, so
  // use the oldest metadata from which the remaining segments continue.
  const first = fs.exists(`${folder}/wal`) ? firstLogVersion(fs, `${folder}/wal`) : undefined;
  const start =
    state.snapshotMetas.find(({ version }) => version >= (first ?? 0) - 1) ?? snapshotMeta;
  return { config, lastVersion, logStart: start.version, hasCutTail: state.hasCutTail === true };
}

/**
 * The id of the replica in `folder`, or undefined if its state file is missing or corrupt.
 * Corruption is reported when the replica is opened.
 */
export function replicaIdIn(fs: FileSystem, folder: string): number | undefined {
  try {
    return loadState(fs, folder)?.owner;
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}
