import { HashSet } from '@tdnode/common';
import { unannouncedTags, type Change } from '@tdnode/contracts';

/** Beyond this many replaced values, the guard stops listing them, to bound its memory. */
const MAX_REPLACED = 65_536;

/** The tag values that `setTag` has replaced since the `guardTags` change with the number `since`. */
export interface ReplacedValues {
  readonly since: number;
  /** Their `tagValueHash`. */
  readonly hashes: HashSet;
}

/**
 * Keeps the mnode's tag set for this vgroup complete (docs/internals/protocols/catalog.md), since a
 * select skips a vgroup whose set lacks the wanted value. After a `guardTags` change, the vnode
 * refuses a `setTag` unless its payload says that the mnode knows the value. The guard also lists
 * the values that are replaced from then on, because a lagging replica still has them.
 */
export class TagGuard {
  /** Part of the replicated state, and kept in checkpoints. */
  isOn = false;
  /** Only in memory. If it is undefined, the mnode must send another `guardTags` before it reads. */
  replaced: ReplacedValues | undefined;

  /** Applies `guardTags`. */
  begin(number: number): void {
    this.isOn = true;
    this.replaced = number === 0 ? undefined : { since: number, hashes: new HashSet() };
  }

  /** Throws if the payload sets a tag without the mnode's knowledge. */
  check(changes: readonly Change[]): void {
    if (!this.isOn || !changes.some(({ kind }) => kind === 'setTag')) return;
    if (!changes.some(({ kind }) => kind === 'announced')) throw unannouncedTags();
  }

  noteReplaced(hash: number): void {
    if (this.replaced === undefined) return;
    this.replaced.hashes.add(hash);
    if (this.replaced.hashes.size > MAX_REPLACED) this.replaced = undefined;
  }
}
