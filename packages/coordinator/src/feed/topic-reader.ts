/**
 * Reads some vgroups of one topic or select, and returns their rows round-robin. The rows of a
 * table that a split has moved stay in order.
 */
import { isDeepStrictEqual } from 'node:util';
import { mayAccess, type Account } from '@tdnode/common';
import {
  OLDEST_OFFSET,
  offsetsOf,
  positionsOf,
  type FeedLayout,
  type FeedOffsets,
  type FeedPosition,
  type FeedSplit,
  type FeedVgroup,
} from '@tdnode/contracts';
import { hasLostChildTable } from '../access/still-permitted.ts';
import type { SelectEnvironment } from '../select/select.ts';
import { rowsLost, splitsOf } from './feed-requests.ts';
import { planSource, tableOf, type FeedSource, type SourceText } from './feed-source.ts';
import type { FeedMessage } from './feed-types.ts';
import { sharedLookup } from './shared-lookups.ts';
import { VgroupReader, type VgroupHost } from './vgroup-reader.ts';

/** The dependencies of a `TopicReader`. */
export interface TopicParts {
  /** Empty for a select. */
  readonly name: string;
  readonly text: SourceText;
  readonly source: FeedSource;
  readonly environment: SelectEnvironment;
  readonly account: Account;
  readonly onChange: () => void;
}

/**
 * Combines the readers of a topic's assigned vgroups. It reads nothing until `assign` is called.
 */
export class TopicReader implements VgroupHost {
  readonly name: string;
  readonly environment: SelectEnvironment;
  readonly account: Account;
  readonly onChange: () => void;
  source: FeedSource;
  readonly #text: SourceText;
  /** Least recently served first. */
  readonly #readers = new Map<number, VgroupReader>();
  /** The last known offsets of the vgroups that are not assigned to this reader. */
  readonly #unassignedOffsets = new Map<number, FeedPosition>();
  /** Vgroups whose position the client has set with `seek`. */
  readonly #sought = new Set<number>();
  #layout: FeedLayout = { created: 0, vgroups: [], closed: [] };
  #vgroups = new Map<number, FeedVgroup>();
  #replanning: Promise<void> | undefined;
  /** No queued row was read before this time. */
  #readSinceMs: number;

  constructor({ name, text, source, environment, account, onChange }: TopicParts) {
    this.account = account;
    this.name = name;
    this.#text = { ...text, uid: source.table?.uid ?? 0 };
    this.source = source;
    this.environment = environment;
    this.onChange = onChange;
    this.#readSinceMs = environment.clock.now();
  }

  /** The readers of its vgroups. */
  get readers(): ReadonlyMap<number, VgroupReader> {
    return this.#readers;
  }

  /** The offsets after all returned rows, plus the last known offsets of the other vgroups. */
  get offsets(): FeedOffsets {
    const own = Array.from(this.#readers, ([vgId, { position }]) => [vgId, position] as const);
    return offsetsOf(new Map([...this.#unassignedOffsets, ...own])).toSorted(([a], [b]) => a - b);
  }

  /**
   * Sets the vgroups to read. A newly assigned one starts at its offset in `stored`, or else at its
   * last known offset, or else at its first record.
   */
  assign(layout: FeedLayout, vgIds: readonly number[], stored: FeedOffsets): void {
    this.#layout = layout;
    this.#vgroups = new Map(layout.vgroups.map((vgroup) => [vgroup.vgId, vgroup]));
    const wanted = new Set(vgIds);
    const isSame = wanted.size === this.#readers.size && vgIds.every((id) => this.#readers.has(id));
    for (const [vgId, reader] of this.#readers) {
      if (wanted.has(vgId)) continue;
      reader.close();
      this.#readers.delete(vgId);
      this.#unassignedOffsets.set(vgId, reader.position);
    }
    for (const [vgId, position] of positionsOf(stored)) this.#unassignedOffsets.set(vgId, position);
    for (const vgId of vgIds.filter((id) => !this.#readers.has(id))) {
      const { origin } = this.#vgroups.get(vgId)!;
      const parent = this.#parentOf(vgId);
      const known = this.#unassignedOffsets;
      // The parent is gone, and this reader has no offset for it or for this vgroup. So the reader
      // began before either existed, and has read none of the parent's rows. Record that, so that
      // `#waitsForParent` reports them as lost.
      if (parent !== 0 && !this.#vgroups.has(parent) && !known.has(parent) && !known.has(vgId))
        known.set(parent, { offset: 1 });
      const position = known.get(vgId) ?? { offset: origin };
      this.#readers.set(vgId, new VgroupReader(this, vgId, position));
    }
    if (!isSame) this.onChange();
  }

  /** Stops reading all vgroups, until the next `assign`. */
  release(): void {
    this.assign(this.#layout, [], []);
  }

  /** Moves an assigned vgroup to another offset. */
  seek(vgId: number, position: FeedPosition): void {
    const before = this.#readers.get(vgId);
    if (before === undefined) return;
    before.close();
    const reader = new VgroupReader(this, vgId, position);
    reader.takenEnd = Math.max(before.takenEnd, position.offset);
    this.#readers.set(vgId, reader);
    this.#sought.add(vgId);
  }

  /**
   * Returns the next message, if one is ready. Throws a vgroup's error once its earlier rows have
   * been returned.
   */
  take(): FeedMessage | undefined {
    let next: VgroupReader | undefined;
    for (const reader of this.#readers.values()) {
      if (this.#waitsForParent(reader.vgId)) continue;
      if (reader.hasRows) next ??= reader;
      else if (reader.error !== undefined) throw reader.error;
      else reader.want();
    }
    if (next === undefined) return undefined;
    const { vgId } = next;
    const { rows, offset } = next.take()!;
    this.#readers.delete(vgId);
    this.#readers.set(vgId, next);
    return { ...rows, topic: this.name, db: this.source.db, vgId, offset };
  }

  splitsOf(vgId: number): readonly FeedSplit[] {
    return splitsOf(this.#layout, vgId);
  }

  /**
   * Plans the source again; concurrent calls share one attempt. Throws TaosError if the source's
   * table is gone, or lacks a selected column.
   */
  replan(): Promise<void> {
    this.#replanning ??= this.#replan().finally(() => (this.#replanning = undefined));
    return this.#replanning;
  }

  async #replan(): Promise<void> {
    const source = await planSource(this.#text, this.environment);
    const isSame = isDeepStrictEqual(source.table?.permitted, this.source.table?.permitted);
    this.source = source;
    if (!isSame) this.#reread();
  }

  /**
   * Plans again if the source's table was altered or dropped. A vnode reports an outdated plan too,
   * but only while it has the table.
   */
  async checkSource(): Promise<void> {
    const { table } = this.source;
    if (table === undefined) return;
    const { mnode } = this.environment;
    const { db, name } = table;
    const [current] = await sharedLookup(this.environment, ['table', db, name], () =>
      mnode.tables(db, [name]),
    );
    if (current?.uid !== table.uid || current.schema.version !== table.schema.version)
      await this.replan();
  }

  /**
   * Plans again if the subscriber's grants have changed. Reads the queued rows again if a tag
   * change may have moved one of their tables out of those grants. Throws TaosError if the table
   * may no longer be read.
   */
  async followRights(): Promise<void> {
    const { mnode, vnodes } = this.environment;
    const { table } = this.source;
    if (table === undefined) return;
    const { db, permitted } = table;
    const login = this.#text.subscriber ?? this.#text.session.user;
    const user = mnode.peekUser?.(login) ?? (await mnode.user(login));
    if (permitted === undefined && mayAccess(user, { db, right: 'read' })) return;
    const current = await tableOf(this.#text, table, this.environment);
    if (!isDeepStrictEqual(current.permitted, permitted)) {
      await this.replan();
      // Check again: `replan` may have joined a running attempt that still used the old grants.
      return this.followRights();
    }
    if (permitted === undefined || ![...this.#readers.values()].some(({ hasRows }) => hasRows))
      return;
    const database = await mnode.database(db);
    if (database && (await hasLostChildTable(table, database, this.#readSinceMs, vnodes)))
      this.#reread();
  }

  #reread(): void {
    this.#readSinceMs = this.environment.clock.now();
    for (const reader of this.#readers.values()) reader.reread();
  }

  close(): void {
    for (const reader of this.#readers.values()) reader.close();
  }

  /** The vgroup that this one was split from or restored in place of, or 0. */
  #parentOf(vgId: number): number {
    const { parent, replaces } = this.#vgroups.get(vgId)!;
    return replaces ?? parent;
  }

  /**
   * Whether this vgroup must wait because its parent still has earlier rows of the moved tables to
   * return. Only a parent that this reader also reads is waited for. Throws if the parent was
   * dropped with such rows unread.
   */
  #waitsForParent(vgId: number): boolean {
    const { parentOffset } = this.#vgroups.get(vgId)!;
    const parent = this.#parentOf(vgId);
    if (parent === 0) return false;
    const reader = this.#readers.get(parent);
    if (reader !== undefined)
      return reader.position.offset <= parentOffset || this.#waitsForParent(parent);
    const offset = this.#unassignedOffsets.get(parent)?.offset ?? OLDEST_OFFSET;
    const isUnread = offset !== OLDEST_OFFSET && offset <= parentOffset;
    const hasBegun =
      this.#sought.has(vgId) ||
      this.#readers.get(vgId)!.position.offset > this.#vgroups.get(vgId)!.origin;
    if (this.#vgroups.has(parent) || !isUnread || hasBegun) return false;
    throw rowsLost(
      `vgroup ${parent} was dropped with unread rows of tables that are now in vgroup ${vgId}`,
    );
  }
}
