/**
 * The table that a continuous query writes, or the supertable with one child table per source
 * table. Rows are keyed by their window, so writes are idempotent.
 */
import { TaosError, type Batch } from '@tdnode/common';
import { encodeChanges, type RowSet } from '@tdnode/contracts';
import { isPermanent, pickRows, type DataService } from '@tdnode/taosc';
import {
  partitionsOf,
  rowFingerprint,
  timeBatch,
  windowOf,
  type Partition,
  type WindowRange,
} from './result-batch.ts';
import type { ResultLayout } from './result-layout.ts';
import { ResultChildTables, type TableFailures, type Target } from './result-child-tables.ts';
import { readGenerated, rowsBetween, type Reader } from './stream-reads.ts';

/** The coordinator's typed write. */
export type ResultWriter = Pick<DataService, 'writeRows'>;

/** How a result table is read and written. */
export interface ResultHost extends Reader {
  readonly writer: ResultWriter;
}

/** Rows of a query's batch. */
export interface Results {
  readonly batch: Batch;
  readonly partitions: readonly Partition[];
}

/** Fingerprints of stored rows, by window and table. */
export type StoredRows = ReadonlyMap<string, string>;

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
    const stored = new Map<string, string>();
    for await (const batch of readGenerated(rowsBetween(meta, columns, range), this.#host, signal))
      for (const { name, rows } of partitionsOf(batch, columns.length, range))
        for (const row of rows)
          stored.set(keyOf(batch, row, name), rowFingerprint(batch, columns.length, row));
    return stored;
  }

  /**
   * Writes the rows that differ from the stored ones. Where the database keeps the first of two rows with one timestamp, the
   * stored row is deleted first, and is missing for a moment.
   */
  async replace({ batch, partitions }: Results, stored: StoredRows): Promise<TableFailures> {
    const { meta, columns } = this.layout;
    const { mnode, vnodes } = this.#host.environment;
    const storedOf = (source: string, row: number): string | undefined =>
      stored.get(keyOf(batch, row, this.childTables?.nameOf(source) ?? ''));
    const changed = partitions.flatMap((partition) => {
      const rows = partition.rows.filter(
        (row) => storedOf(partition.name, row) !== rowFingerprint(batch, columns.length, row),
      );
      return rows.length === 0 ? [] : [{ ...partition, rows }];
    });
    const failures: TableFailures = new Map();
    const targets = await this.#targetsOf(changed, failures);
    const keepsFirst = (await mnode.database(meta.db))?.options.update === 0;
    for (const { meta: table, source } of keepsFirst ? targets : []) {
      const outdated = source.rows.filter((row) => storedOf(source.name, row) !== undefined);
      if (table === undefined || outdated.length === 0) continue;
      const changes = outdated.map((row) => {
        const from = windowOf(batch, row);
        return { kind: 'deleteRows' as const, uid: table.uid, isStable: false, from, to: from };
      });
      await vnodes.write(table.vgId, 'change', encodeChanges(changes));
    }
    await this.#store(batch, targets, failures, []);
    return failures;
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

function keyOf(batch: Batch, row: number, table: string): string {
  return `${windowOf(batch, row)} ${table}`;
}
