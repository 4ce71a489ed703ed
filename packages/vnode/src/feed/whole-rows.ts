/** The frames in which the feed of a whole database carries rows. */
import { encode } from '@tdnode/codec';
import {
  MAX_BATCH_ROWS,
  SqlType,
  TABLE_NAME_MAX,
  encodeBatch,
  isStateTableName,
  type SubmitMode,
} from '@tdnode/common';
import { feedFrame, type FeedSchema } from '@tdnode/contracts';
import { ColumnBuilder } from '@tdnode/query';
import { WrittenBatches, type WrittenRows } from '@tdnode/tsdb';
import type { Meta, MetaSchema } from '../meta/meta.ts';
import { nameOf } from './events.ts';

/** Encodes the rows of one schema after another, with their current names and column types. */
export class WholeRows {
  readonly #meta: Meta;
  readonly #mode: SubmitMode;
  readonly #withIds: boolean;
  readonly #batches = new WrittenBatches();
  readonly #names = new ColumnBuilder(MAX_BATCH_ROWS, SqlType.BINARY);

  constructor(meta: Meta, mode: SubmitMode, withIds: boolean) {
    this.#meta = meta;
    this.#mode = mode;
    this.#withIds = withIds;
  }

  /**
   * Yields a schema frame, and then batches of all columns and the name of each row's table. Purged
   * tables are left out, and those that fail `isWanted`. Tables that a split has moved to another
   * vgroup are not, because their rows before the split are in no other feed.
   */
  *frames(
    known: MetaSchema,
    rows: WrittenRows,
    isWanted: (uid: number) => boolean,
  ): Generator<Uint8Array> {
    // Topics and pipes of a database leave out the states of its rollups.
    if (isStateTableName(known.name)) return;
    // The schema may be altered while this waits at a `yield`.
    const { columns } = known.schema;
    const { uids } = rows;
    const tids = uids.map((uid) => (isWanted(uid) ? this.#meta.tables.find(uid) : 0));
    const tables = [...tids.keys()].filter((table) => tids[table] !== 0);
    yield this.#schemaFrame(known, rows);
    for (const batch of this.#batches.read(rows, tables, columns, TABLE_NAME_MAX)) {
      this.#names.reset();
      batch.forEachRun((table, count) =>
        this.#names.appendValue(this.#nameOf(uids[table]!, tids[table]!), count),
      );
      yield encodeBatch({ rows: batch.rows, columns: [...batch.columns, this.#names.finish()] });
    }
  }

  /** With ids, the name is the uid, since a dropped table and its successor may have the same name. */
  #nameOf(uid: number, tid: number): Uint8Array {
    return this.#withIds ? Buffer.from(String(uid), 'latin1') : this.#meta.tables.name(tid);
  }

  #schemaFrame(known: MetaSchema, rows: WrittenRows): Uint8Array {
    const mode = this.#mode;
    return encode(feedFrame, {
      kind: 'schema',
      name: known.name,
      columns: known.schema.columns.map(({ name, type, bytes }) => ({ name, type, bytes })),
      ...(mode === 'insert' ? {} : { mode }),
      ...(this.#withIds && { ids: this.#idsOf(known, rows) }),
    });
  }

  #idsOf({ uid, schema }: MetaSchema, { uids }: WrittenRows): NonNullable<FeedSchema['ids']> {
    return {
      uid,
      colIds: schema.columns.map(({ colId }) => colId),
      tables: uids,
      names: uids.map((table) => nameOf(this.#meta, table)),
    };
  }
}
