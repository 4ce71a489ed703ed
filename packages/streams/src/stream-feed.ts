/**
 * A continuous query as a reader of the change feed: the times of the rows that its source has
 * received, and its durable progress.
 */
import type { Precision } from '@tdnode/common';
import {
  OLDEST_OFFSET,
  WHOLE_SOURCE,
  offsetsOf,
  positionsOf,
  type FeedEvent,
  type FeedHead,
  type FeedOffsets,
  type FeedPosition,
  type FeedVgroup,
  type TableMeta,
  type TimeSpan,
} from '@tdnode/contracts';
import { MIN_TIME } from '@tdnode/query';
import {
  NOT_READ,
  boundsOf,
  endOffsets,
  fetchFeedHeader,
  positionIn,
  vgroupsOf,
  type SelectEnvironment,
} from '@tdnode/coordinator';

/**
 * How many times one read asks the mnode to copy WAL to a leader before the records count as lost.
 */
const RECOVERIES_MAX = 64;

/**
 * Why records were not read: they were `removed` by the feed's limits, the stored position is
 * from a history that was `abandoned`, or their vgroup was lost and `replaced`.
 */
export type Gap = 'replaced' | 'removed' | 'abandoned';

/**
 * A time range of a source table whose rows the results must stop counting: they were deleted by a
 * correction, have moved to another partition, or were another query's results and were withdrawn.
 * Unlike after a loss, a window that is left without rows loses its result.
 */
export interface Retraction extends TimeSpan {
  /** `WHOLE_SOURCE` stands for all tables. */
  readonly table: string;
}

/** A deleted time range of the table or supertable `uid`. */
export interface DeletedRows extends TimeSpan {
  readonly uid: number;
}

/** How far the source has expired. Each time is the latest among its vgroups. */
export interface Expiry {
  /** Older rows are hidden from clients. */
  readonly cutoff: number;
  /** Older rows may have been removed. */
  readonly removedBefore: number;
  /** The same for each vgroup that was asked. */
  readonly removedIn: ReadonlyMap<number, number>;
  /** Whether `max_size` may remove rows that are not hidden. */
  readonly hasSizeLimit?: boolean;
  /** The same for the states of a recursive rollup's base. */
  readonly base?: Expiry;
}

/** The changes to the source's rows since the last accepted offsets. Times are as stored. */
export interface WrittenRows {
  /** Written, erased, undropped and restored rows, and the changed states of a base. */
  readonly spans: readonly TimeSpan[];
  readonly retractions: readonly Retraction[];
  /** Only for a rollup. */
  readonly deletes: readonly DeletedRows[];
  /**
   * Only for a rollup: a table was undropped. Its states may have missed any delete while it was
   * dropped.
   */
  readonly hasUndrop: boolean;
  /** If set, rows with any timestamp may have been written. */
  readonly gap: Gap | undefined;
  readonly expiry: Expiry;
  readonly offsets: FeedOffsets;
}

/** The continuous query that reads the feed. */
export interface FeedReader {
  /** The uid of the query's result table. */
  readonly uid: number;
  readonly source: TableMeta;
  readonly precision: Precision;
  readonly isRollup: boolean;
  /** The tags whose new values move all rows of a table to another partition. */
  readonly keyTagIds: readonly number[];
  /** For a recursive rollup, the uid of its base's state supertable. */
  readonly baseUid?: number | undefined;
}

/** The responses of one vgroup, and the position after them. */
interface VgroupRead {
  readonly vgId: number;
  readonly heads: readonly FeedHead[];
  readonly gap: Gap | undefined;
  readonly offsets: FeedOffsets;
}

type Environment = Pick<SelectEnvironment, 'mnode' | 'vnodes'>;

/** The change feed of one query's source. Its methods throw TaosError and can then be retried. */
export class StreamFeed {
  /** The stored end of the complete windows when the feed was opened; undefined if unknown. */
  readonly completeBefore: number | undefined;
  readonly #reader: FeedReader;
  readonly #source: TableMeta;
  readonly #environment: Environment;
  readonly #positions: Map<number, FeedPosition>;
  #saved = '';

  /** A query without stored progress begins at the end of the feed. */
  static async open(reader: FeedReader, environment: Environment): Promise<StreamFeed> {
    const { mnode } = environment;
    const { uid, source } = reader;
    const { db } = source;
    let progress = await mnode.feed.streamProgress({ db, uid });
    if (progress === undefined) {
      progress = { offsets: await endOffsets(source, environment), completeBefore: NaN };
      await mnode.feed.saveStream({ db, uid, isFirst: true, ...progress });
      progress = (await mnode.feed.streamProgress({ db, uid })) ?? progress;
    }
    return new StreamFeed(reader, environment, progress);
  }

  private constructor(
    reader: FeedReader,
    environment: Environment,
    { offsets, completeBefore }: { readonly offsets: FeedOffsets; readonly completeBefore: number },
  ) {
    this.#reader = reader;
    this.#source = reader.source;
    this.#environment = environment;
    this.#positions = positionsOf(offsets);
    this.completeBefore = Number.isNaN(completeBefore) ? undefined : completeBefore;
  }

  /** The last accepted offsets. */
  get offsets(): FeedOffsets {
    return offsetsOf(this.#positions);
  }

  /**
   * Reads up to the current end of the feed. A recursive rollup reads the changes of its base too.
   * It must still read those of the raw rows, because selects assume that its states reflect every
   * raw row before its stored offsets.
   */
  async read(onProgress: () => void): Promise<WrittenRows> {
    const rows = await this.#readRows(onProgress);
    const { baseUid } = this.#reader;
    if (baseUid === undefined) return rows;
    // The base is read second, so this read ends no earlier than that of the rows. Returning the
    // offsets of the first read therefore skips no change.
    const parts = await this.#readVgroups(baseUid, onProgress);
    const heads = parts.flatMap((part) => part.heads);
    const changed = heads.flatMap(({ spans, events = [] }) => [
      ...spans!,
      ...events.filter((event) => event.kind === 'deleted').map((event) => this.#inTicks(event)),
    ]);
    return {
      ...rows,
      spans: [...rows.spans, ...changed],
      gap: rows.gap ?? parts.find(({ gap }) => gap !== undefined)?.gap,
      expiry: { ...rows.expiry, base: expiryOf(parts) },
    };
  }

  /** Reads the changes of one schema in the source's vgroups, from the accepted offsets on. */
  async #readVgroups(schemaUid: number, onProgress: () => void): Promise<VgroupRead[]> {
    const { layout, wanted } = await vgroupsOf(this.#source, this.#environment);
    return Promise.all(
      layout.vgroups.map(async (vgroup): Promise<VgroupRead> => {
        const { vgId, origin } = vgroup;
        const position = this.#positions.get(vgId) ?? { offset: origin };
        if (!wanted.has(vgId))
          return { vgId, heads: [], gap: undefined, offsets: [[vgId, NOT_READ]] };
        const start = position.offset === NOT_READ ? { offset: OLDEST_OFFSET } : position;
        return this.#readVgroup(vgroup, schemaUid, start, onProgress);
      }),
    );
  }

  async #readRows(onProgress: () => void): Promise<WrittenRows> {
    const parts = await this.#readVgroups(this.#source.schemaUid, onProgress);
    const heads = parts.flatMap((part) => part.heads);
    const events = heads
      .flatMap((head) => head.events ?? [])
      .filter((event) => this.#concerns(event));
    const deleted = events.filter((event) => event.kind === 'deleted');
    return {
      spans: heads.flatMap(({ spans }) => spans!),
      retractions: deleted
        .filter(({ isRetraction }) => isRetraction)
        .map(({ uid, name, from, to }) => ({
          table: uid === this.#source.schemaUid ? WHOLE_SOURCE : name,
          from,
          to,
        })),
      deletes: deleted
        .filter(({ isRetraction }) => !isRetraction)
        .map((event) => this.#inTicks(event)),
      hasUndrop: events.some(({ kind }) => kind === 'undropped'),
      gap: parts.find(({ gap }) => gap !== undefined)?.gap,
      expiry: expiryOf(parts),
      offsets: parts.flatMap(({ offsets }) => offsets),
    };
  }

  /** Asks for the current expiry alone. */
  async expiry(): Promise<Expiry> {
    const { baseUid } = this.#reader;
    const rows = await this.#expiryOf(this.#source.schemaUid);
    return baseUid === undefined ? rows : { ...rows, base: await this.#expiryOf(baseUid) };
  }

  async #expiryOf(schemaUid: number): Promise<Expiry> {
    const { layout, wanted } = await vgroupsOf(this.#source, this.#environment);
    const vgroups = layout.vgroups.filter(({ vgId }) => wanted.has(vgId));
    const parts = await Promise.all(
      vgroups.map(async (vgroup) => {
        const { end } = await boundsOf(this.#environment.vnodes, vgroup.vgId);
        return this.#readVgroup(vgroup, schemaUid, { offset: end });
      }),
    );
    return expiryOf(parts);
  }

  /** Advances the offsets past these rows. They may be saved once their windows have been computed. */
  accept({ offsets }: WrittenRows): void {
    for (const [vgId, position] of positionsOf(offsets)) this.#positions.set(vgId, position);
  }

  /**
   * Persists the accepted offsets if anything has changed. The results are synced first, so that a
   * crash cannot lose them.
   */
  async save(results: TableMeta, completeBefore: number): Promise<void> {
    const { mnode, vnodes } = this.#environment;
    const progress = { offsets: this.offsets, completeBefore };
    const text = JSON.stringify(progress);
    if (text === this.#saved) return;
    const { wanted } = await vgroupsOf(results, this.#environment);
    await Promise.all(Array.from(wanted, (vgId) => boundsOf(vnodes, vgId)));
    await mnode.feed.saveStream({
      db: this.#source.db,
      uid: this.#reader.uid,
      isFirst: false,
      ...progress,
    });
    this.#saved = text;
  }

  /**
   * Whether an event of the source's schema concerns the source. For a source that is one table,
   * events of the other child tables do not.
   */
  #concerns(event: FeedEvent): boolean {
    const { kind, uid, schemaUid } = this.#source;
    return kind === 'stable' || ('uid' in event && (event.uid === uid || event.uid === schemaUid));
  }

  /** In ms and us, a bound that came from `<` or `>` lies between two ticks. */
  #inTicks({ uid, from, to }: DeletedRows): DeletedRows {
    if (this.#reader.precision === 'ns') return { uid, from, to };
    return { uid, from: Math.ceil(from), to: Math.floor(to) };
  }

  async #readVgroup(
    { vgId, origin, parent, replaces }: FeedVgroup,
    schemaUid: number,
    start: FeedPosition,
    onProgress?: () => void,
  ): Promise<VgroupRead> {
    const { mnode, vnodes } = this.#environment;
    const selection = { kind: 'times', schemaUid } as const;
    // Only a split and a restore make a vgroup that begins with rows.
    const restore = parent === 0 && origin > 1 ? { restoredAt: origin } : {};
    const { isRollup, keyTagIds } = this.#reader;
    const events = {
      ...(isRollup && { withEvents: true }),
      ...(keyTagIds.length > 0 && { keyTagIds }),
    };
    const heads: FeedHead[] = [];
    // If the vgroup replaces a lost one, the feed has a gap: the unread deletes of the lost vgroup
    // are in no feed, and its last rows may be gone.
    const isReplacement = replaces !== undefined && !this.#positions.has(vgId);
    let gap: Gap | undefined = isReplacement ? 'replaced' : undefined;
    let [position, end, recoveries] = [start, Infinity, 0];
    for (;;) {
      const { offset: from, history } = position;
      const request = {
        selection,
        from,
        splits: [],
        ...restore,
        ...events,
        ...(history && { history }),
      };
      const head = await fetchFeedHeader(vnodes, vgId, request);
      onProgress?.();
      end = Math.min(end, head.end);
      if (head.status === 'ok') {
        heads.push(head);
        position = positionIn(head);
        if (head.next >= end) return { vgId, heads, gap, offsets: offsetsOf([[vgId, position]]) };
        continue;
      }
      const mayRecover = from < head.begin && recoveries++ < RECOVERIES_MAX;
      if (mayRecover && (await mnode.feed.recover({ vgId, offset: from }))) continue;
      position = { offset: head.end };
      gap = head.cause?.kind === 'abandoned' ? 'abandoned' : 'removed';
    }
  }
}

function expiryOf(parts: readonly VgroupRead[]): Expiry {
  let cutoff = 0;
  let hasSizeLimit = false;
  const removedIn = new Map<number, number>();
  for (const { vgId, heads } of parts) {
    for (const head of heads) {
      cutoff = Math.max(cutoff, head.keptFrom!);
      hasSizeLimit ||= head.hasSizeLimit === true;
      removedIn.set(vgId, Math.max(head.removedBefore!, removedIn.get(vgId) ?? MIN_TIME));
    }
  }
  const removedBefore = Math.max(MIN_TIME, ...removedIn.values());
  return { cutoff, removedBefore, removedIn, hasSizeLimit };
}
