/** What the steps of one attempt to merge successors share. */
import type { Column } from '@tdnode/common';
import type { CopyRange, DbMeta, TableMeta } from '@tdnode/contracts';
import { RowsHash } from '../../tables/rows-hash.ts';
import { TableReader, type Group } from '../../tables/table-reader.ts';
import { undoFailed, type UndoRun } from '../undo-run.ts';

/** Describes the rows that have been copied from a successor to its predecessor. */
export interface CopiedRows {
  readonly rows: number;
  /** Stored times. Without rows, `from` is the greater. */
  readonly from: number;
  readonly to: number;
  readonly hash: bigint;
}

/** The state before the first copy. */
export const NOTHING_COPIED: CopiedRows = {
  rows: 0,
  from: Infinity,
  to: -Infinity,
  hash: new RowsHash().take(),
};

/** A dropped table and its successor. */
export interface Couple {
  readonly predecessor: TableMeta;
  readonly successor: TableMeta;
}

/** A couple that is being merged. */
export interface Pair extends Couple {
  /** The predecessor's. It begins at Infinity until there is something to copy. */
  range: CopyRange;
  /** Undefined while the range may hold other rows than these, as after an earlier attempt. */
  copied: CopiedRows | undefined;
}

/** The supertable as one pass finds it. */
export interface Shape {
  readonly database: DbMeta;
  /** Its columns include the dropped ones that an undo can bring back, in the order of their ids. */
  readonly layout: Group['layout'];
  readonly keptColumns: readonly Column[];
  readonly hasDroppedRollup: boolean;
}

/** The mnode lets only the latest attempt go on, because each empties what the others have copied. */
export class MergeAttempt {
  readonly run: UndoRun;
  /** Names the attempt in calls to the mnode. */
  readonly key: { readonly db: string; readonly id: number; readonly attempt: number };
  /** It also reads the rows that `keep` hides, since a rollup or a longer `keep` may need them. */
  readonly reader: TableReader;
  readonly pairs: readonly Pair[];
  #heartbeat: (() => Promise<void>) | undefined;

  /** The tables must have one supertable. Throws TaosError. */
  static async begin(run: UndoRun, couples: readonly Couple[]): Promise<MergeAttempt> {
    const change = { db: run.database.name, id: run.change.id };
    const { attempt, ranges } = await run.environment.select.mnode.feed.beginMerge(change);
    const earlier = new Map(ranges.map((range) => [range.uid, range]));
    const pairs = couples.map((couple): Pair => {
      const { uid } = couple.predecessor;
      const range = earlier.get(uid);
      if (range !== undefined) return { ...couple, range, copied: undefined };
      return { ...couple, range: { uid, from: Infinity, hasLent: false }, copied: NOTHING_COPIED };
    });
    return new MergeAttempt(run, { ...change, attempt }, pairs);
  }

  private constructor(run: UndoRun, key: MergeAttempt['key'], pairs: readonly Pair[]) {
    const { select, account } = run.environment;
    this.run = run;
    this.key = key;
    this.reader = new TableReader(key.db, { ...select, readsExpired: true }, account);
    this.pairs = pairs;
  }

  /** Runs `work`, during which each call of `onProgress` calls `heartbeat`. */
  async withHeartbeat<T>(heartbeat: () => Promise<void>, work: () => Promise<T>): Promise<T> {
    this.#heartbeat = heartbeat;
    try {
      return await work();
    } finally {
      this.#heartbeat = undefined;
    }
  }

  /** To be called between the batches of long work. */
  async onProgress(): Promise<void> {
    await this.#heartbeat?.();
  }

  /** Throws if a later attempt has begun. */
  async shape(): Promise<Shape> {
    const { mnode } = this.run.environment.select;
    const { schemaUid: uid, stableName } = this.pairs[0]!.predecessor;
    const { schema, ...rest } = await mnode.feed.checkMerge({ ...this.key, schemaUid: uid });
    const database = await mnode.database(this.key.db);
    if (database === undefined) throw undoFailed(`database ${this.key.db} was dropped meanwhile`);
    const columns = [...schema.columns, ...rest.keptColumns].toSorted((a, b) => a.colId - b.colId);
    const layout = { ...schema, columns, uid, name: stableName!, isSupertable: true };
    return { ...rest, database, layout };
  }

  /** Stores the ranges whose content is unknown, and empties them. */
  async clear(pairs: readonly Pair[]): Promise<void> {
    const unknown = pairs.filter(({ copied }) => copied === undefined);
    if (unknown.length === 0) return;
    const ranges = unknown.map(({ range }) => range);
    await this.run.environment.select.mnode.feed.clearCopies({ ...this.key, ranges });
    for (const pair of unknown) pair.copied = NOTHING_COPIED;
  }
}

/** Some tables of the supertable, to be read by uid, whether they are dropped or not. */
export function groupOf({ database, layout }: Shape, tables: TableMeta[]): Group {
  return { database, layout, tables };
}
