import type { FileSystem } from '@tdnode/common';
import { replicas } from '../core/config.ts';
import type { HardState, ReplicaId } from '../core/types.ts';
import {
  hasCorruptCopy,
  saveState,
  type SnapshotMeta,
  type ReplicaState,
} from './replica-state.ts';

/**
 * The open state file of a replica. State is synced before any message that depends on it is sent.
 * The file keeps snapshot metadata (a version, its term and its config) for at most three versions:
 * the start of the log, the flushed version and the version being flushed.
 *
 * No peer depends on the metadata of a single-replica group. If new metadata differs from the last
 * saved metadata only in its version, saving it is deferred until the next save, and `openLog`
 * reconstructs that of the flushed version. Such a replica therefore writes this file once per term,
 * and the saved start of its log may be outdated.
 */
export class StateFile {
  readonly #fs: FileSystem;
  readonly #folder: string;
  #state: ReplicaState;
  /** The state as last written to disk. */
  #saved: ReplicaState;
  /** Whether this replica is the group's only member. */
  isAlone = false;

  constructor(fs: FileSystem, folder: string, state: ReplicaState) {
    this.#fs = fs;
    this.#folder = folder;
    this.#state = state;
    this.#saved = state;
  }

  get id(): ReplicaId {
    return this.#state.owner;
  }

  get hardState(): HardState {
    return this.#state.hardState;
  }

  /** The snapshot metadata at exactly `version`, if any. */
  snapshotMetaAt(version: number): SnapshotMeta | undefined {
    return this.#state.snapshotMetas.find((meta) => meta.version === version);
  }

  /**
   * Saves the term and vote. Like all methods that save, it throws on an I/O error and leaves the
   * state unchanged.
   */
  saveHardState(hardState: HardState): void {
    const { term, votedFor } = this.hardState;
    if (term === hardState.term && votedFor === hardState.votedFor) this.saveDeferred();
    else this.#save({ ...this.#state, hardState });
  }

  /**
   * Records the metadata of a flush that is about to be installed. The current files end at
   * `filesVersion`.
   */
  prepareFlush(next: SnapshotMeta, filesVersion: number): void {
    if (this.snapshotMetaAt(next.version) !== undefined) return;
    const isKept = ({ version }: SnapshotMeta, i: number): boolean =>
      i === 0 || version === filesVersion;
    this.#setSnapshotMetas([...this.#state.snapshotMetas.filter(isKept), next]);
  }

  /** Saves the metadata of a received snapshot that is about to replace the files. */
  prepareSnapshotInstall(next: SnapshotMeta, filesVersion: number, snapshotTime: number): void {
    const isKept = ({ version }: SnapshotMeta): boolean => version <= filesVersion;
    const snapshotMetas = [...this.#state.snapshotMetas.filter(isKept), next];
    this.#save({ ...this.#state, snapshotMetas, snapshotTime });
  }

  /** Records that the log starts after `base`, and returns `base`. */
  setLogBase(base: SnapshotMeta): SnapshotMeta {
    const later = this.#state.snapshotMetas.filter(({ version }) => version > base.version);
    this.#setSnapshotMetas([base, ...later]);
    return base;
  }

  /** Records that the WAL no longer lacks what a cut has removed. */
  endCutTail(): void {
    this.#save({ ...this.#state, hasCutTail: false });
  }

  /** Rewrites the file if one of its copies is corrupt. Returns whether it did. */
  repair(): boolean {
    if (!hasCorruptCopy(this.#fs, this.#folder)) return false;
    this.#save(this.#state);
    return true;
  }

  /** Saves deferred changes. Called before messages are sent. */
  saveDeferred(): void {
    if (this.#saved !== this.#state) this.#save(this.#state);
  }

  #setSnapshotMetas(snapshotMetas: readonly SnapshotMeta[]): void {
    const state = { ...this.#state, snapshotMetas };
    const [next, last] = [snapshotMetas.at(-1)!, this.#saved.snapshotMetas.at(-1)!];
    const isSame = next.term === last.term && next.config.version === last.config.version;
    const isDerivable = isSame && replicas(next.config.config).length === 1;
    if (this.isAlone && isDerivable) this.#state = state;
    else this.#save(state);
  }

  #save(state: ReplicaState): void {
    saveState(this.#fs, this.#folder, state);
    this.#state = state;
    this.#saved = state;
  }
}
