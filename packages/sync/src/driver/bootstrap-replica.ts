/**
 * Creates and checks a replica's state file. A WAL and data files that predate the state file
 * belong to a vnode that was not replicated; their versions have term 0.
 */
import { CorruptionError, type FileSystem } from '@tdnode/common';
import { NO_REPLICA, type Config, type ReplicaId } from '../core/types.ts';
import { STATE_FILE, loadState, saveState } from './replica-state.ts';

/** Whether `folder` has a replica state file. */
export function hasReplica(fs: FileSystem, folder: string): boolean {
  return fs.exists(`${folder}/${STATE_FILE}`);
}

/**
 * Returns the corruption of the state file in `folder`, or undefined if it is readable or missing.
 */
export function stateFileCorruption(fs: FileSystem, folder: string): CorruptionError | undefined {
  try {
    loadState(fs, folder);
    return undefined;
  } catch (error) {
    if (error instanceof CorruptionError) return error;
    throw error;
  }
}

/** The state with which a replica is created. */
export interface InitialState {
  /** The replica's own id. */
  readonly owner: ReplicaId;
  /** The initial membership. */
  readonly config: Config;
  /** The flushed version of existing data files. Default: 0. */
  readonly filesVersion?: number;
}

/** Writes the initial state file of replica `owner` into `folder`. */
export function bootstrapReplica(
  fs: FileSystem,
  folder: string,
  { owner, config, filesVersion = 0 }: InitialState,
): void {
  const snapshotMeta = { version: filesVersion, term: 0, config: { version: 0, config } };
  saveState(fs, folder, {
    owner,
    hardState: { term: 0, votedFor: NO_REPLICA },
    snapshotMetas: [snapshotMeta],
  });
}
