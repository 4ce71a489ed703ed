/** A continuous query as a reader of the change feed: the times of the rows that its source has received, and its durable progress. */
import {
  OLDEST_OFFSET,
  offsetsOf,
  positionsOf,
  type FeedOffsets,
  type FeedPosition,
  type FeedVgroup,
  type TableMeta,
  type TimeSpan,
} from '@tdnode/contracts';
import {
  NOT_READ,
  boundsOf,
  endOffsets,
  fetchFeedHeader,
  positionIn,
  vgroupsOf,
  type SelectEnvironment,
} from '@tdnode/taosc';

/**
 * How many times one read asks the mnode to copy WAL to a leader before the records count as lost.
 */
const RECOVERIES_MAX = 64;

/**
 * Why records were not read: they were `removed` by the feed's limits, or the stored position is
 * from a history that was `abandoned`.
 */
export type Gap = 'removed' | 'abandoned';

/** A row of the source that was itself a result, and that its continuous query has taken back. */
export interface Retraction {
  readonly table: string;
  readonly time: number;
}

/** The rows that were written, undropped or restored since the last accepted offsets. Times are as stored. */
export interface WrittenRows {
  readonly spans: readonly TimeSpan[];
  readonly retractions: readonly Retraction[];
  /** If set, rows with any timestamp may have been written. */
  readonly gap: Gap | undefined;
  /** Older rows may have been removed by `keep`. */
  readonly keptFrom: number;
  readonly offsets: FeedOffsets;
}

type Environment = Pick<SelectEnvironment, 'mnode' | 'vnodes'>;

/** The change feed of one query's source. Its methods throw TaosError and can then be retried. */
export class StreamFeed {
  /** The stored end of the complete windows when the feed was opened; undefined if unknown. */
  readonly completeBefore: number | undefined;
  readonly #uid: number;
  readonly #source: TableMeta;
  readonly #environment: Environment;
  readonly #positions: Map<number, FeedPosition>;
  #saved = '';

  /** A query without stored progress begins at the end of the feed. `uid` is that of its result table. */
  static async open(uid: number, source: TableMeta, environment: Environment): Promise<StreamFeed> {
    const { mnode } = environment;
    const { db } = source;
    let progress = await mnode.feed.streamProgress({ db, uid });
    if (progress === undefined) {
      progress = { offsets: await endOffsets(source, environment), completeBefore: NaN };
      await mnode.feed.saveStream({ db, uid, isFirst: true, ...progress });
      progress = (await mnode.feed.streamProgress({ db, uid })) ?? progress;
    }
    return new StreamFeed(uid, source, environment, progress);
  }

  private constructor(
    uid: number,
    source: TableMeta,
    environment: Environment,
    { offsets, completeBefore }: { readonly offsets: FeedOffsets; readonly completeBefore: number },
  ) {
    this.#uid = uid;
    this.#source = source;
    this.#environment = environment;
    this.#positions = positionsOf(offsets);
    this.completeBefore = Number.isNaN(completeBefore) ? undefined : completeBefore;
  }

  /** The last accepted offsets. */
  get offsets(): FeedOffsets {
    return offsetsOf(this.#positions);
  }

  /** Reads up to the current end of the feed. */
  async read(onProgress: () => void): Promise<WrittenRows> {
    const { layout, wanted } = await vgroupsOf(this.#source, this.#environment);
    const parts = await Promise.all(
      layout.vgroups.map(async (vgroup): Promise<WrittenRows> => {
        const { vgId, origin } = vgroup;
        const position = this.#positions.get(vgId) ?? { offset: origin };
        if (!wanted.has(vgId))
          return {
            spans: [],
            retractions: [],
            gap: undefined,
            keptFrom: 0,
            offsets: [[vgId, NOT_READ]],
          };
        const start = position.offset === NOT_READ ? { offset: OLDEST_OFFSET } : position;
        return this.#readVgroup(vgroup, start, onProgress);
      }),
    );
    return {
      spans: parts.flatMap(({ spans }) => spans),
      retractions: parts.flatMap(({ retractions }) => retractions),
      gap: parts.find(({ gap }) => gap !== undefined)?.gap,
      keptFrom: Math.max(0, ...parts.map(({ keptFrom }) => keptFrom)),
      offsets: parts.flatMap(({ offsets }) => offsets),
    };
  }

  /** Advances the offsets past these rows, once their windows have been computed. */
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
      uid: this.#uid,
      isFirst: false,
      ...progress,
    });
    this.#saved = text;
  }

  /** Whether the source includes this table of its schema. */
  #reads(uid: number): boolean {
    return this.#source.kind === 'stable' || this.#source.uid === uid;
  }

  async #readVgroup(
    { vgId, origin, parent }: FeedVgroup,
    start: FeedPosition,
    onProgress: () => void,
  ): Promise<WrittenRows> {
    const { mnode, vnodes } = this.#environment;
    const selection = { kind: 'times', schemaUid: this.#source.schemaUid } as const;
    // Only a split and a restore make a vgroup that begins with rows.
    const restore = parent === 0 && origin > 1 ? { restoredAt: origin } : {};
    const spans: TimeSpan[] = [];
    const retractions: Retraction[] = [];
    let gap: Gap | undefined;
    let [position, end, recoveries] = [start, Infinity, 0];
    for (;;) {
      const { offset: from, history } = position;
      const request = { selection, from, splits: [], ...restore, ...(history && { history }) };
      const head = await fetchFeedHeader(vnodes, vgId, request);
      onProgress();
      end = Math.min(end, head.end);
      if (head.status === 'ok') {
        spans.push(...head.spans!);
        for (const event of head.events ?? [])
          if (event.kind === 'deleted' && this.#reads(event.uid))
            retractions.push({ table: event.name, time: event.from });
        position = positionIn(head);
        if (head.next >= end)
          return {
            spans,
            retractions,
            gap,
            keptFrom: head.keptFrom!,
            offsets: offsetsOf([[vgId, position]]),
          };
        continue;
      }
      const mayRecover = from < head.begin && recoveries++ < RECOVERIES_MAX;
      if (mayRecover && (await mnode.feed.recover({ vgId, offset: from }))) continue;
      position = { offset: head.end };
      gap = head.cause?.kind === 'abandoned' ? 'abandoned' : 'removed';
    }
  }
}
