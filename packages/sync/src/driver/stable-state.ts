/**
 * The replica's state file in use: what `state` says is on the disk before anything that depends on it leaves this
 * host. Keeps three anchors at most: where the log begins, where the files end, where they are about to end.
 *
 * Nobody else depends on the anchors of a group of one. One that differs from the last in the file by its version only
 * waits in memory for the next write: `open-log.ts` finds it again. So a lone replica writes here once a term.
 */
import type { FileSystem } from '@tdnode/common';
import { replicas } from '../core/config.ts';
import type { HardState, ReplicaId } from '../core/types.ts';
import { hasCorruptCopy, saveState, type Anchor, type ReplicaState } from './replica-state.ts';

/** See the head of this file. */
export class StableState {
  readonly #fs: FileSystem;
  readonly #folder: string;
  #state: ReplicaState;
  /** What the file says. */
  #saved: ReplicaState;
  /** Whether the group has this one replica. */
  isAlone = false;

  constructor(fs: FileSystem, folder: string, state: ReplicaState) {
    this.#fs = fs;
    this.#folder = folder;
    this.#state = state;
    this.#saved = state;
  }

  /** Whose state it is. */
  get id(): ReplicaId {
    return this.#state.owner;
  }

  /** Term and vote. */
  get hardState(): HardState {
    return this.#state.hardState;
  }

  /** The anchor at `version`, if there is one. */
  anchor(version: number): Anchor | undefined {
    return this.#state.anchors.find((anchor) => anchor.version === version);
  }

  /** Throws what the disk throws, and nothing has changed; so do the others. */
  saveHardState(hardState: HardState): void {
    const { term, votedFor } = this.hardState;
    if (term === hardState.term && votedFor === hardState.votedFor) this.settle();
    else this.#save({ ...this.#state, hardState });
  }

  /** Files are about to end at `next`; now they do at `filesVersion`. */
  filesWillEnd(next: Anchor, filesVersion: number): void {
    if (this.anchor(next.version) !== undefined) return;
    const isKept = ({ version }: Anchor, i: number): boolean => i === 0 || version === filesVersion;
    this.#setAnchors([...this.#state.anchors.filter(isKept), next]);
  }

  /** Files of another replica, up to `next`, are about to take the place of all. */
  filesWillBeReplaced(next: Anchor, filesVersion: number, snapshotTime: number): void {
    const isKept = ({ version }: Anchor): boolean => version <= filesVersion;
    const anchors = [...this.#state.anchors.filter(isKept), next];
    this.#save({ ...this.#state, anchors, snapshotTime });
  }

  /** The log begins after `base`, which is returned, from now on. */
  logBegins(base: Anchor): Anchor {
    const later = this.#state.anchors.filter(({ version }) => version > base.version);
    this.#setAnchors([base, ...later]);
    return base;
  }

  /** Writes the file again if a copy in it is corrupt; returns whether it did. */
  restore(): boolean {
    if (!hasCorruptCopy(this.#fs, this.#folder)) return false;
    this.#save(this.#state);
    return true;
  }

  /** Writes what has waited: others are about to hear of it. */
  settle(): void {
    if (this.#saved !== this.#state) this.#save(this.#state);
  }

  #setAnchors(anchors: readonly Anchor[]): void {
    const state = { ...this.#state, anchors };
    const [next, last] = [anchors.at(-1)!, this.#saved.anchors.at(-1)!];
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
