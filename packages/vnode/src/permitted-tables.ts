/** Tests child tables against the condition of a grant. Only vnodes have the values of tags. */
import type { TagValue } from '@tdnode/common';
import {
  NO_TAG_HASH,
  type Change,
  type Condition,
  type LeavingQuery,
  type TableMatch,
} from '@tdnode/contracts';
import { filterOfTable } from '@tdnode/query';
import type { Meta } from './meta/meta.ts';

/** The tag changes that a vnode remembers. */
const CHANGES_KEPT = 1024;

/** Serves `vnode.matchTables`. */
export function matchTables(meta: Meta, { condition, tables }: TableMatch): Uint32Array {
  return Uint32Array.from(tables, ({ uid, newTags }) => {
    const tid = meta.tables.find(uid);
    const replaced = new Map(newTags.map(({ colId, value }) => [colId, value]));
    if (tid === 0 || !meets(condition, meta, tid, replaced)) return NO_TAG_HASH;
    return meta.series.hashOf(tid, meta.schemaOf(tid)!.schema.tags);
  });
}

function meets(
  condition: Condition,
  meta: Meta,
  tid: number,
  replaced?: ReadonlyMap<number, TagValue>,
): boolean {
  const tag = (colId: number): TagValue =>
    replaced?.has(colId) === true ? replaced.get(colId)! : meta.tag(tid, colId);
  const table = { uid: meta.tables.uid(tid), tid, name: meta.name(tid), tag };
  return filterOfTable(condition, table) === true;
}

interface TagChange {
  readonly atMs: number;
  readonly uid: number;
  readonly colId: number;
  readonly before: TagValue;
}

/**
 * The latest changes of tags, in memory only. A grant may permit tables by a condition on their
 * tags, and an open result may hold rows that were read before a tag changed. This history tells
 * whether a table has stopped meeting the condition since then.
 */
export class TagHistory {
  /** The version of the last write that has set a tag; 0: none since the metadata was opened. */
  lastVersion = 0;
  /** Oldest first. */
  #changes: TagChange[] = [];
  /** Every change after this time is in `#changes`. */
  #completeAfterMs: number;
  readonly #vnode: { readonly meta: Meta; readonly clock: { now(): number } };

  constructor(vnode: { readonly meta: Meta; readonly clock: { now(): number } }) {
    this.#vnode = vnode;
    this.#completeAfterMs = vnode.clock.now();
  }

  /** To be called before the changes are applied. */
  note(version: number, changes: readonly Change[]): void {
    const { meta, clock } = this.#vnode;
    for (const change of changes) {
      if (change.kind !== 'setTag') continue;
      this.lastVersion = version;
      const { uid, colId } = change;
      const tid = meta.tables.find(uid);
      if (tid === 0) continue;
      const value = meta.tag(tid, colId);
      const before = value instanceof Uint8Array ? Uint8Array.from(value) : value;
      if (this.#changes.push({ atMs: clock.now(), uid, colId, before }) > CHANGES_KEPT)
        this.#completeAfterMs = this.#changes.shift()!.atMs;
    }
  }

  /** To be called when the metadata is replaced. */
  clear(): void {
    this.lastVersion = 0;
    this.#changes = [];
    this.#completeAfterMs = this.#vnode.clock.now();
  }

  /** Serves `vnode.hasLeftCondition`. */
  hasLeft({ schemaUid, condition, afterMs }: LeavingQuery): boolean {
    if (afterMs < this.#completeAfterMs) return true;
    const { meta } = this.#vnode;
    // Going back in time, each change gives its table the tags that it had before.
    const earlierTags = new Map<number, Map<number, TagValue>>();
    for (let at = this.#changes.length - 1; at >= 0 && this.#changes[at]!.atMs > afterMs; at--) {
      const { uid, colId, before } = this.#changes[at]!;
      const tid = meta.tables.find(uid);
      if (tid === 0 || meta.schemaOf(tid)!.uid !== schemaUid) continue;
      const tags = (earlierTags.get(uid) ?? new Map<number, TagValue>()).set(colId, before);
      earlierTags.set(uid, tags);
      if (meets(condition, meta, tid, tags) && !meets(condition, meta, tid)) return true;
    }
    return false;
  }
}
