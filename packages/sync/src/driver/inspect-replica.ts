/** What a replica's folder says of it while nobody has it open; changes nothing. */
import { ByteReader, CorruptionError, type FileSystem } from '@tdnode/common';
import { firstLogVersion, visitSound } from '@tdnode/wal';
import { decodeConfig } from '../core/config-codec.ts';
import type { Config } from '../core/types.ts';
import { OwnRecordType } from './replica-log.ts';
import { loadState } from './replica-state.ts';

/** See the head of this file. */
export interface ReplicaSummary {
  /** The newest members that are known here. */
  readonly config: Config;
  /** The newest version that is here. */
  readonly lastVersion: number;
  /** The log has every version after this one. */
  readonly logStart: number;
}

/** Reads `folder`; undefined: no replica was ever there, a vnode alone perhaps. Throws CorruptionError. */
export function inspectReplica(fs: FileSystem, folder: string): ReplicaSummary | undefined {
  const state = loadState(fs, folder);
  if (state === undefined) return undefined;
  const anchor = state.anchors.at(-1)!;
  let { config } = anchor.config;
  let lastVersion = anchor.version;
  visitSound(fs, `${folder}/wal`, ({ version, type, payload }) => {
    if (version <= anchor.version) return;
    lastVersion = version;
    if (type === OwnRecordType.config) config = decodeConfig(new ByteReader(payload));
  });
  // Opening a log removes flushed segments and leaves their anchor.
  const first = fs.exists(`${folder}/wal`) ? firstLogVersion(fs, `${folder}/wal`) : undefined;
  const start = state.anchors.find(({ version }) => version >= (first ?? 0) - 1) ?? anchor;
  return { config, lastVersion, logStart: start.version };
}

/** The id of the replica in `folder`; undefined: its state is missing or corrupt, which opening it reports. */
export function replicaIdIn(fs: FileSystem, folder: string): number | undefined {
  try {
    return loadState(fs, folder)?.owner;
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}
