/**
 * Making a replica where there was none: its state file, with the members it begins with. A log and files that are
 * there already are of a vnode that was alone until now: their versions have term 0.
 */
import { CorruptionError, type FileSystem } from '@tdnode/common';
import { NOBODY, type Config, type ReplicaId } from '../core/types.ts';
import { STATE_FILE, loadState, saveState } from './replica-state.ts';

/** Whether `folder` holds a replica's state. */
export function hasReplica(fs: FileSystem, folder: string): boolean {
  return fs.exists(`${folder}/${STATE_FILE}`);
}

/** What is wrong with the state in `folder`; undefined: it can be read, or there is none. */
export function damageOfState(fs: FileSystem, folder: string): CorruptionError | undefined {
  try {
    loadState(fs, folder);
    return undefined;
  } catch (error) {
    if (error instanceof CorruptionError) return error;
    throw error;
  }
}

/** What a replica begins with. */
export interface FirstState {
  /** Who it is. */
  readonly owner: ReplicaId;
  /** The members as it first has them. */
  readonly config: Config;
  /** Left out: there are none. */
  readonly filesVersion?: number;
}

/** Writes the first state of replica `owner` into `folder`; files there hold everything up to `filesVersion`. */
export function foundReplica(
  fs: FileSystem,
  folder: string,
  { owner, config, filesVersion = 0 }: FirstState,
): void {
  const anchor = { version: filesVersion, term: 0, config: { version: 0, config } };
  saveState(fs, folder, { owner, hardState: { term: 0, votedFor: NOBODY }, anchors: [anchor] });
}
