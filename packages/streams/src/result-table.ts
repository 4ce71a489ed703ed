/**
 * The table that a continuous query writes, or the supertable with one child table per source
 * table. Rows are keyed by their window, so writes are idempotent.
 */
import { TaosError, updateOf, type Batch } from '@tdnode/common';
import type { RowSet, TableMeta } from '@tdnode/contracts';
import { isPermanent, pickRows, type DataService } from '@tdnode/taosc';
import {
  nullsIn,
  partitionsOf,
  rowFingerprint,
  timeBatch,
  windowOf,
  type Partition,
  type WindowRange,
} from './result-batch.ts';
import type { ResultLayout } from './result-layout.ts';
import {
  ResultChildTables,
  type TableFailures,
  type TableHost,
  type Target,
} from './result-child-tables.ts';
import { firstTimeBetween, readGenerated, rowsBetween } from './stream-reads.ts';

/** The coordinator's calls that store results. */
export type ResultWriter = Pick<DataService, 'writeRows' | 'openTables'>;

/** How a result table is read and written. */
export interface ResultHost extends TableHost {
  readonly writer: ResultWriter;
}

/** Rows of a query's batch. */
export interface Results {
  readonly batch: Batch;
  readonly partitions: readonly Partition[];
}

/** A stored result. */
interface StoredRow {
  readonly fingerprint: string;
  /** All its values are NULL. */
  readonly isBlank: boolean;
}

/** Stored results by window and table. */
export type StoredRows = Map<string, StoredRow>;

/**
 * Reads and writes the results of a continuous query. An error that concerns one source table is
 * returned as its failure, and the other tables are still written. Other errors are thrown.
 */
export class ResultTable {
  readonly layout: ResultLayout;
  /** Undefined if it is a normal table. */
  readonly childTables: ResultChildTables | undefined;
  readonly #host: ResultHost;

  static async open(
    layout: ResultLayout,
    host: ResultHost,
    signal: AbortSignal,
  ): Promise<ResultTable> {
    const isSupertable = layout.meta.kind === 'stable';
    const childTables = isSupertable
      ? await ResultChildTables.open(layout, host, signal)
      : undefined;
    return new ResultTable(layout, childTables, host);
  }

  private constructor(
    layout: ResultLayout,
    childTables: ResultChildTables | undefined,
    host: ResultHost,
  ) {
    this.layout = layout;
    this.childTables = childTables;
    this.#host = host;
  }

  /** Writes new windows. `empty` are windows that get a row of NULLs, in the same write so that a crash leaves no gap. */
  async write(results: Results | undefined, empty: readonly number[]): Promise<TableFailures> {
    const failures: TableFailures = new Map();
    const { meta, columns } = this.layout;
    const tables = [{ name: meta.name, rows: empty.length, tags: [] }];
    const nulls = { db: meta.db, columns: columns.slice(0, 1), tables, batch: timeBatch(empty) };
    const targets = await this.#targetsOf(results?.partitions ?? [], failures);
    await this.#store(results?.batch, targets, failures, empty.length === 0 ? [] : [nulls]);
    return failures;
  }

  /** The stored rows of these windows. */
  async read(range: WindowRange, signal: AbortSignal): Promise<StoredRows> {
    const { meta, columns } = this.layout;
    const stored: StoredRows = new Map();
    for await (const batch of readGenerated(rowsBetween(meta, columns, range), this.#host, signal))
      for (const { name, rows } of partitionsOf(batch, columns.length, range))
        for (const row of rows)
          stored.set(keyOf(windowOf(batch, row), name), {
            fingerprint: rowFingerprint(batch, columns.length, row),
            isBlank: nullsIn(batch, columns.length, row) === columns.length - 1,
          });
    return stored;
  }

  /** The first of these windows that has a stored row, or the end of the range. */
  async firstStored(range: WindowRange, signal: AbortSignal): Promise<number> {
    return (await firstTimeBetween(this.layout.meta, range, this.#host, signal)) ?? range.end;
  }

  /**
   * Writes the rows that differ from the stored ones, and takes their windows out of `stored`. If
   * the database's `update` would keep some of a stored row, that is deleted first, and is missing
   * for a moment.
   */
  async replace({ batch, partitions }: Results, stored: StoredRows): Promise<TableFailures> {
    const { meta, columns } = this.layout;
    const database = await this.#host.environment.mnode.database(meta.db);
    const update = database && updateOf(database.options);
    const blocked = new Set<number>();
    const changed = partitions.flatMap((partition) => {
      const rows = partition.rows.filter((row) => {
        const key = keyOf(windowOf(batch, row), this.childTables?.nameOf(partition.name));
        const before = stored.get(key);
        stored.delete(key);
        if (before?.fingerprint === rowFingerprint(batch, columns.length, row)) return false;
        const wouldStay = update === 0 || (update === 2 && nullsIn(batch, columns.length, row) > 0);
        if (before !== undefined && wouldStay) blocked.add(row);
        return true;
      });
      return rows.length === 0 ? [] : [{ ...partition, rows }];
    });
    const failures: TableFailures = new Map();
    const targets = await this.#targetsOf(changed, failures);
    for (const { meta: table, source } of targets) {
      const rows = source.rows.filter((row) => blocked.has(row));
      await this.#delete(
        table,
        rows.map((row) => windowOf(batch, row)),
      );
    }
    await this.#store(batch, targets, failures, []);
    return failures;
  }

  /**
   * Retracts a source table's results for those of `windows` that are in `stored`, and takes them
   * out of it. With `leavesNulls`, a row of NULLs takes the place of each.
   */
  async clear(
    source: string,
    windows: readonly number[],
    stored: StoredRows,
    leavesNulls: boolean,
  ): Promise<void> {
    const { meta } = this.layout;
    const { mnode } = this.#host.environment;
    const child = this.childTables?.nameOf(source);
    const stale = windows.filter((window) => {
      const key = keyOf(window, child);
      return !(leavesNulls && stored.get(key)?.isBlank === true) && stored.delete(key);
    });
    if (stale.length === 0) return;
    const [table] = await mnode.tables(meta.db, [child ?? meta.name]);
    await this.#delete(table, stale, { isRetraction: true });
    if (leavesNulls) await this.write(undefined, stale);
  }

  async #delete(
    table: TableMeta | undefined,
    windows: readonly number[],
    { isRetraction = false } = {},
  ): Promise<void> {
    if (table === undefined) return;
    const ranges = windows.map((window) => ({ from: window, to: window }));
    await this.#host.tables.deleteRanges([{ table, ranges, isRetraction }]);
  }

  async #targetsOf(
    partitions: readonly Partition[],
    failures: TableFailures,
  ): Promise<Target<Partition>[]> {
    if (this.childTables !== undefined) return this.childTables.prepare(partitions, failures);
    const { meta } = this.layout;
    return partitions.map((source) => ({ name: meta.name, tags: [], source, meta }));
  }

  /**
   * New child tables are written separately, so that a refusal to create them does not affect the
   * others.
   */
  async #store(
    batch: Batch | undefined,
    targets: readonly Target<Partition>[],
    failures: TableFailures,
    nulls: readonly RowSet[],
  ): Promise<void> {
    const setsOf = (some: readonly Target<Partition>[]): RowSet[] =>
      batch === undefined || some.length === 0 ? [] : [this.#rowSet(batch, some)];
    const existing = targets.filter(({ meta }) => meta !== undefined);
    const missing = targets.filter(({ meta }) => meta === undefined);
    await this.#send([...setsOf(existing), ...nulls], existing, failures);
    try {
      await this.#send(setsOf(missing), missing, failures);
      this.childTables?.remember(missing);
    } catch (error) {
      if (!(error instanceof TaosError) || !isPermanent(error)) throw error;
      const reason = error.detail ?? error.message;
      for (const { name, source } of missing)
        failures.set(source.name, `cannot create table ${this.layout.meta.db}.${name}: ${reason}`);
    }
  }

  #rowSet(batch: Batch, targets: readonly Target<Partition>[]): RowSet {
    const { meta, columns, links } = this.layout;
    const tagNames = links.map(({ result }) => result.name);
    const rows = targets.flatMap(({ source }) => source.rows);
    return {
      db: meta.db,
      ...(this.childTables === undefined ? {} : { supertable: meta.name, tagNames }),
      columns,
      tables: targets.map(({ name, tags, source }) => ({ name, tags, rows: source.rows.length })),
      batch: pickRows(batch, columns.length, rows),
    };
  }

  /** Windows older than the database's `keep` are left out without a failure. */
  async #send(
    sets: readonly RowSet[],
    targets: readonly Target<Partition>[],
    failures: TableFailures,
  ): Promise<void> {
    if (sets.length === 0) return;
    const { writer, session } = this.#host;
    const { refused, refusals } = await writer.writeRows({ sets, isPartial: true }, session);
    // The list of refusals is limited. If it is incomplete, any table may be affected.
    const unlisted = refused > refusals.length ? refusals[0] : undefined;
    for (const { name, source } of refused === 0 ? [] : targets) {
      const refusal = refusals.find(({ table }) => table === name) ?? unlisted;
      if (refusal === undefined) continue;
      failures.set(source.name, `table ${this.layout.meta.db}.${refusal.table}: ${refusal.reason}`);
    }
  }
}

function keyOf(window: number, childTable = ''): string {
  return `${window} ${childTable}`;
}
