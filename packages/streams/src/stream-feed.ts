/** A continuous query as a reader of the change feed: the times of the rows that its source has received, and its durable progress. */
import { OLDEST_OFFSET, type FeedOffsets, type TableMeta, type TimeSpan } from '@tdnode/contracts';
import {
  NOT_READ,
  boundsOf,
  endOffsets,
  fetchFeedHeader,
  vgroupsOf,
  type SelectEnvironment,
} from '@tdnode/taosc';

/**
 * How many times one read asks the mnode to copy WAL to a leader before the records count as lost.
 */
const RECOVERIES_MAX = 64;

/** The rows written since the last accepted offsets. Times are as stored. */
export interface WrittenRows {
  readonly spans: readonly TimeSpan[];
  /**
   * Some records were removed before they were read, so rows with any timestamp may have been
   * written.
   */
  readonly hasGap: boolean;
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
  readonly #offsets: Map<number, number>;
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
    this.#offsets = new Map(offsets);
    this.completeBefore = Number.isNaN(completeBefore) ? undefined : completeBefore;
  }

  /** The last accepted offsets. */
  get offsets(): FeedOffsets {
    return [...this.#offsets];
  }

  /** Reads up to the current end of the feed. */
  async read(onProgress: () => void): Promise<WrittenRows> {
    const { layout, wanted } = await vgroupsOf(this.#source, this.#environment);
    const parts = await Promise.all(
      layout.vgroups.map(async ({ vgId, origin }): Promise<WrittenRows> => {
        const offset = this.#offsets.get(vgId) ?? origin;
        if (!wanted.has(vgId))
          return { spans: [], hasGap: false, keptFrom: 0, offsets: [[vgId, NOT_READ]] };
        return this.#readVgroup(vgId, offset === NOT_READ ? OLDEST_OFFSET : offset, onProgress);
      }),
    );
    return {
      spans: parts.flatMap(({ spans }) => spans),
      hasGap: parts.some(({ hasGap }) => hasGap),
      keptFrom: Math.max(0, ...parts.map(({ keptFrom }) => keptFrom)),
      offsets: parts.flatMap(({ offsets }) => offsets),
    };
  }

  /** Advances the offsets past these rows, once their windows have been computed. */
  accept({ offsets }: WrittenRows): void {
    for (const [vgId, offset] of offsets) this.#offsets.set(vgId, offset);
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

  async #readVgroup(vgId: number, start: number, onProgress: () => void): Promise<WrittenRows> {
    const { mnode, vnodes } = this.#environment;
    const selection = { kind: 'times', schemaUid: this.#source.schemaUid } as const;
    const spans: TimeSpan[] = [];
    let [from, end, hasGap, recoveries] = [start, Infinity, false, 0];
    for (;;) {
      const head = await fetchFeedHeader(vnodes, vgId, { selection, from, splits: [] });
      onProgress();
      end = Math.min(end, head.end);
      if (head.status === 'ok') {
        spans.push(...head.spans!);
        from = head.next;
        if (from >= end)
          return { spans, hasGap, keptFrom: head.keptFrom!, offsets: [[vgId, from]] };
        continue;
      }
      const mayRecover = from < head.begin && recoveries++ < RECOVERIES_MAX;
      if (mayRecover && (await mnode.feed.recover({ vgId, offset: from }))) continue;
      [from, hasGap] = [head.end, true];
    }
  }
}
