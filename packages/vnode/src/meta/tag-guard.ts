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
 * The vnode's part in keeping the mnode's set of its tag values complete
 * (docs/internals/protocols/catalog.md). After a `guardTags` change, a table gets a new value only if
 * the mnode knows it. The guard also lists the values that are replaced from then on, because a
 * replica that lacks the later changes still has those.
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
