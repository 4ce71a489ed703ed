import {
  SubmitWriter,
  markSubmit,
  updateOf,
  type Batch,
  type F64Vector,
  type Schema,
  type VgId,
} from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import { MAX_TIME, MIN_TIME, sliceBatch } from '@tdnode/query';
import { writeVector } from '../correct/correction-step.ts';
import { RowsHash } from '../tables/rows-hash.ts';
import { TableReader, type Group } from '../tables/table-reader.ts';
import type { UndoRun } from './undo-run.ts';

/** Rows are sent once this many bytes are waiting. Each write waits for a sync. */
const PAYLOAD_BYTES = 1024 * 1024;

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
export interface Pair {
  readonly predecessor: TableMeta;
  readonly successor: TableMeta;
  copied: CopiedRows;
}

/** One table during one read. */
interface Reading {
  readonly pair: Pair;
  /**
   * The hash of the rows up to the last time that was copied before. If it differs from
   * `copied.hash`, those rows have changed since.
   */
  readonly earlier: RowsHash;
  readonly all: RowsHash;
  rows: number;
  from: number;
  to: number;
}

/**
 * Copies the rows of successors into their dropped predecessors, where they replace those of the same
 * time. No reader sees them there, so a copy can be repeated or abandoned.
 */
export class SuccessorRows {
  readonly #run: UndoRun;
  readonly #reader: TableReader;
  readonly #writers = new Map<VgId, SubmitWriter>();
  #waitingBytes = 0;

  constructor(run: UndoRun) {
    const { select, account } = run.environment;
    this.#run = run;
    this.#reader = new TableReader(run.database.name, select, account);
  }

  /**
   * Copies what the successors have got since the last copy, and calls `onProgress` between batches.
   * Returns false if one of them was dropped or renamed. Throws TaosError.
   */
  async copy(pairs: readonly Pair[], onProgress?: () => Promise<void>): Promise<boolean> {
    const readings = new Map(pairs.map((pair) => [pair.successor.name, readingOf(pair)]));
    let found = 0;
    for await (const group of this.#reader.groups([...readings.keys()])) {
      const tables = group.tables.filter(
        ({ name, uid }) => readings.get(name)!.pair.successor.uid === uid,
      );
      found += tables.length;
      const rows = this.#reader.rows({ ...group, tables }, group.layout.columns, {
        from: MIN_TIME,
        to: MAX_TIME,
      });
      for await (const { table, batch } of rows) {
        this.#take(readings.get(table)!, batch, group.layout);
        if (this.#waitingBytes >= PAYLOAD_BYTES) await this.#send();
        await onProgress?.();
      }
    }
    await this.#send();
    if (found < pairs.length) return false;
    const changed: Pair[] = [];
    for (const { pair, earlier, all, rows, from, to } of readings.values()) {
      const isUnchanged = earlier.take() === pair.copied.hash;
      pair.copied = isUnchanged ? { rows, from, to, hash: all.take() } : NOTHING_COPIED;
      if (!isUnchanged) changed.push(pair);
    }
    // In these tables, rows were added or overwritten before the last copied time, so all their
    // rows are copied again.
    return changed.length === 0 || this.copy(changed, onProgress);
  }

  #take(reading: Reading, batch: Batch, layout: Group['layout']): void {
    const { predecessor, copied } = reading.pair;
    const times = (batch.columns[0] as F64Vector).data.subarray(0, batch.rows);
    const known = times.findLastIndex((time) => time <= copied.to) + 1;
    reading.earlier.add(sliceBatch(batch, 0, known));
    reading.all.add(batch);
    reading.rows += batch.rows;
    reading.from = Math.min(reading.from, times[0]!);
    reading.to = Math.max(reading.to, times.at(-1)!);
    if (known < batch.rows) this.#add(predecessor, layout, sliceBatch(batch, known, batch.rows));
  }

  #add({ uid, schemaUid, vgId }: TableMeta, { version, columns }: Schema, batch: Batch): void {
    const writer = this.#writers.get(vgId) ?? new SubmitWriter();
    this.#writers.set(vgId, writer);
    const start = writer.position;
    const order = Uint32Array.from({ length: batch.rows }, (_, row) => row);
    writer.beginGroup(
      schemaUid,
      version,
      columns.length,
      { uids: [uid], rowFrom: [0, batch.rows] },
      0,
      1,
    );
    writer.times(columns[0]!, (batch.columns[0] as F64Vector).data, order);
    for (let at = 1; at < columns.length; at++)
      writeVector(writer, columns[at]!, batch.columns[at]!, order);
    this.#waitingBytes += writer.position - start;
  }

  async #send(): Promise<void> {
    const { database, environment } = this.#run;
    // With `update 1` or `update 2`, the database's rule merges rows of equal times as it would
    // have without the drop. `update 0` would discard the successor's row, although its write was
    // acknowledged, so that row overwrites instead.
    const rule = updateOf(database.options) === 0 ? 'overwrite' : undefined;
    const writers = [...this.#writers];
    this.#writers.clear();
    this.#waitingBytes = 0;
    for (const [vgId, writer] of writers) {
      const payload = markSubmit(writer.view(), { rule, isToDropped: true });
      await environment.select.vnodes.write(vgId, 'submit', payload);
    }
  }
}

function readingOf(pair: Pair): Reading {
  return {
    pair,
    earlier: new RowsHash(),
    all: new RowsHash(),
    rows: 0,
    from: Infinity,
    to: -Infinity,
  };
}
