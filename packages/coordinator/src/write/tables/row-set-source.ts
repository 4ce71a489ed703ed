/**
 * Prepares typed row sets for the vgroups. Tables are found and created through the same cache as
 * for INSERT.
 */
import {
  ErrorCode,
  TaosError,
  isStateTableName,
  duplicateRuleOf,
  freeBuffers,
  invalidOperation,
  tableKey,
  type Account,
  type Column,
  type DuplicateOptions,
  type StopSignal,
  type TimeZone,
} from '@tdnode/common';
import {
  MAX_ROW_REFUSALS,
  type RowRefusal,
  type RowSet,
  type RowSetTable,
  type RowWrite,
  type RowsImported,
  type RowsWritten,
} from '@tdnode/contracts';
import {
  isValidQuotedName,
  type ChildTable,
  type InsertNeeds,
  type TableSchema,
} from '@tdnode/sql';
import { storedName, type CatalogCache } from '../../catalog/catalog-cache.ts';
import type { SkipTable, TableLoader } from '../../catalog/table-loader.ts';
import { ExpectedTags } from '../expected-tags.ts';
import type { OldRows } from '../old-rows.ts';
import { EXPIRED, RETRY_MARGIN_SECONDS, checkNumbers, checkTimes } from '../rows/check-rows.ts';
import { ExpiredRows } from '../rows/expired-rows.ts';
import { MeasurementRows } from '../rows/measurement-rows.ts';
import type { Payloads } from '../rows/payloads.ts';
import { WriteMemory } from '../rows/write-memory.ts';
import type { Progress, WriteSource } from '../run-write.ts';
import type { VgroupSubmit } from '../submission.ts';
import { isStale } from '../write-errors.ts';
import { bindColumns, bindTags, type TagInput } from './bind-columns.ts';
import { copyColumn } from './copy-rows.ts';
import { hasNull, omittedValuesOf, sendNullColumns, type CopiedRange } from './named-values.ts';
import type { TimeOptions } from '../rows/row-order.ts';

/** The dependencies of a `RowSetSource`. */
export interface RowSetEnvironment {
  readonly cache: CatalogCache;
  readonly loader: TableLoader;
  readonly payloads: Payloads;
  readonly account: Account;
  readonly nowMs: number;
  /** For times in tags that are given as text. */
  readonly zone: TimeZone;
  /** Undefined for a copy, which has the rows of its original whatever their age. */
  readonly oldRows: OldRows | undefined;
  /** The age in days up to which a supertable's rows are of use. */
  readonly usefulDays: (table: { db: string; schemaUid: number }) => Promise<number>;
  /** Stops the write before its rows are sent. */
  readonly signal: StopSignal | undefined;
}

/**
 * The tables of a write, in order. A row's `series` number is its table's index in these arrays.
 */
interface Targets {
  readonly names: string[];
  readonly uids: number[];
  readonly vgIds: number[];
  readonly schemas: TableSchema[];
}

/**
 * What must be looked up or created first. `origins` maps each new child table to its entry in the
 * write.
 */
interface Needs extends InsertNeeds {
  readonly origins: ReadonlyMap<ChildTable, RowSetTable<TagInput>>;
}

/** One write of row sets, which `checkRowSet` has accepted. */
export class RowSetSource implements WriteSource<RowsWritten> {
  readonly #write: RowWrite<TagInput>;
  readonly #environment: RowSetEnvironment;
  /** Set if the write `refusesExpired`. */
  readonly #expired: ExpiredRows | undefined;
  #hasMargin = false;
  readonly #ranges = new WeakMap<MeasurementRows, CopiedRange[]>();
  /** By table uid: the rows that `ignore` discards because the write itself repeats their timestamps. */
  readonly #repeats = new Map<number, number>();
  /** The tables that cannot be created, with the reason for refusing their rows. */
  readonly #refusedTables = new Map<RowSetTable<TagInput>, string>();
  #result: RowsWritten = { rows: 0, expired: 0, refused: 0, refusals: [] };

  constructor(write: RowWrite<TagInput>, environment: RowSetEnvironment) {
    this.#write = write;
    this.#environment = environment;
    this.#expired = write.refusesExpired === true ? new ExpiredRows(environment.nowMs) : undefined;
  }

  get oldRows(): OldRows | undefined {
    return this.#environment.oldRows;
  }

  next({ storedTables }: Progress): readonly VgroupSubmit[] | Promise<void> {
    const { account, signal } = this.#environment;
    signal?.throwIfAborted();
    const memory = new WriteMemory();
    memory.account = account;
    try {
      const expected = new ExpectedTags(this.#environment.cache);
      const found = this.#findTables(expected);
      if (!('uids' in found)) return this.#load(found);
      const groups = this.#copy(found, memory);
      if (this.#refusedTables.size > 0) this.#refuseRowsWithoutTable(groups.values());
      const withExpired = this.#expired?.unknown(groups.values());
      if (withExpired !== undefined) return this.#lookUpUsefulDays(withExpired);
      return expected.addTo(this.#encode(groups, found, storedTables));
    } catch (error) {
      // Reject instead of throwing, so that a mismatch with a cached schema is retried with a fresh
      // one.
      return Promise.reject(error);
    } finally {
      memory.release();
    }
  }

  recover(error: TaosError): boolean {
    this.#hasMargin = this.#write.isPartial && error.code === ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE;
    if (this.#hasMargin) return true;
    if (!isStale(error) && error.code !== ErrorCode.TSC_INVALID_OPERATION) return false;
    const { cache } = this.#environment;
    cache.withEviction(() => this.#findTables(cache));
    return true;
  }

  result({ discardedRows }: Progress): RowsWritten {
    let discarded = discardedRows;
    for (const rows of this.#repeats.values()) discarded += rows;
    let result = discarded === 0 ? this.#result : { ...this.#result, discarded };
    if (result.imported !== undefined && this.#write.countsDiscarded === true)
      result = { ...result, imported: { ...result.imported, discarded } };
    return this.oldRows?.addTo(result) ?? result;
  }

  async #load(needs: Needs): Promise<void> {
    const { loader } = this.#environment;
    const { children, series = [] } = needs;
    const checked = this.#write.checksNewNames === true ? [...children, ...series] : [];
    for (const table of checked) {
      if (isValidQuotedName(Buffer.from(table.name)) || (await loader.exists(table))) continue;
      throw invalidOperation(
        'invalid table name',
        `the name of a new table cannot be empty or have control characters: ${JSON.stringify(table.name)}`,
      );
    }
    await loader.load(needs, this.#skipperOf(needs));
  }

  /**
   * Returns the function that skips a table which cannot be created, and refuses its rows.
   * Undefined unless the write is partial and its result lists each refused row.
   */
  #skipperOf({ origins }: Needs): SkipTable | undefined {
    const { isPartial, listsRefused = false, isImport = false } = this.#write;
    if (!isPartial || !(listsRefused || isImport)) return undefined;
    return (child, reason) => {
      const table = origins.get(child)!;
      // A table without rows cannot be skipped, because no refused row would report the failure.
      if (table.rows === 0) return false;
      this.#refusedTables.set(table, reason);
      return true;
    };
  }

  #lookUpUsefulDays(schemaUids: readonly number[]): Promise<void> {
    const { cache, usefulDays } = this.#environment;
    return this.#expired!.lookUp(schemaUids, (schemaUid) =>
      usefulDays({ db: cache.limitedSchemas.get(schemaUid)!.table.db, schemaUid }),
    );
  }

  #findTables(finder: Pick<CatalogCache, 'findSeries'>): Targets | Needs {
    const { cache } = this.#environment;
    const targets: Targets = { names: [], uids: [], vgIds: [], schemas: [] };
    const databases = new Set<string>();
    const tables = new Map<string, InsertNeeds['tables'][number]>();
    const children: ChildTable[] = [];
    const series: ChildTable[] = [];
    const origins = new Map<ChildTable, RowSetTable<TagInput>>();
    for (const set of this.#write.sets) {
      const { db, supertable, isByTags = false } = set;
      const database = cache.databaseOrdinal(db);
      if (database < 0) databases.add(db);
      const isChildrenOnly = this.#write.isChildrenOnly === true && supertable !== undefined;
      for (const table of database < 0 ? [] : set.tables) {
        const found = isByTags ? -1 : cache.findTable(database, storedName(table.name));
        if (found >= 0 && !isChildrenOnly) {
          this.#addTarget(targets, found, db, table.name);
          continue;
        }
        const supertableOrdinal =
          supertable === undefined ? -1 : cache.findTable(database, storedName(supertable));
        const name = supertable ?? table.name;
        if (supertableOrdinal < 0) tables.set(tableKey(db, name), { db, name });
        else if (found >= 0) {
          if (cache.schema(found).schemaUid !== cache.schema(supertableOrdinal).schemaUid)
            throw invalidOperation(
              `table ${table.name} exists and is not a child table of ${name}`,
            );
          this.#addTarget(targets, found, db, table.name);
        } else if (this.#refusedTables.has(table)) {
          addRefusedTarget(targets, table.name, cache.schema(supertableOrdinal));
        } else {
          const child = this.#childOf(set, table, supertableOrdinal);
          const known = isByTags ? finder.findSeries(child.supertableSchema, child.tags) : -1;
          if (known >= 0) this.#addTarget(targets, known, db, table.name);
          else {
            (isByTags ? series : children).push(child);
            origins.set(child, table);
          }
        }
      }
    }
    if (databases.size + tables.size + children.length + series.length === 0) return targets;
    return { databases: [...databases], tables: [...tables.values()], children, series, origins };
  }

  #childOf(set: RowSet<TagInput>, table: RowSetTable<TagInput>, ordinal: number): ChildTable {
    const { cache, zone, nowMs } = this.#environment;
    const { db } = set;
    const supertable = set.supertable!;
    if (!cache.isSupertable(ordinal))
      throw invalidOperation('invalid table name', `${db}.${supertable} is not a supertable`);
    const supertableSchema = cache.schema(ordinal);
    const { schema, precision } = supertableSchema;
    const tags = bindTags(set, table, schema, { zone, nowMs, precision });
    return { db, supertable, name: table.name, supertableSchema, tags };
  }

  #addTarget(targets: Targets, table: number, db: string, name: string): void {
    const { cache } = this.#environment;
    if (cache.isSupertable(table))
      throw invalidOperation('invalid table name', `${db}.${name} is a supertable`);
    targets.names.push(name);
    targets.uids.push(cache.uid(table));
    targets.vgIds.push(cache.vgId(table));
    targets.schemas.push(cache.schema(table));
  }

  /**
   * Copies the rows into one `MeasurementRows` per schema, because a submit payload groups its rows
   * by schema.
   */
  #copy({ schemas }: Targets, memory: WriteMemory): Map<TableSchema, MeasurementRows> {
    const groups = new Map<TableSchema, MeasurementRows>();
    let series = 0;
    let line = 1;
    for (const set of this.#write.sets) {
      const bindings = new Map<TableSchema, readonly Column[]>();
      let [from, count] = [0, 0];
      for (const [at, { name, rows: own }] of set.tables.entries()) {
        const schema = schemas[series++]!;
        if (schema.schemaUid !== (set.schemaUid ?? schema.schemaUid))
          throw invalidOperation('invalid table name', `${set.db}.${name} has another supertable`);
        count += own;
        if (count === 0) continue;
        if (!bindings.has(schema)) bindings.set(schema, bindColumns(set, schema.schema, name));
        if (!groups.has(schema)) groups.set(schema, this.#emptyRows(name, schema, memory));
        const rows = groups.get(schema)!;
        for (let i = 0; i < own; i++) rows.add(series - 1, line++);
        // Consecutive tables of one schema are copied together.
        if (at + 1 < set.tables.length && schemas[series] === schema) continue;
        const range = { from, first: rows.rows - count, count };
        const precisions = { sent: set.precision ?? schema.precision, stored: schema.precision };
        const columns = bindings.get(schema)!;
        if (!this.#ranges.has(rows)) this.#ranges.set(rows, []);
        this.#ranges
          .get(rows)!
          .push({ from, first: range.first, count, columns, isOmitted: set.isOmitted });
        columns.forEach((column, i) =>
          copyColumn(rows, column, set.batch.columns[i]!, range, precisions),
        );
        [from, count] = [from + count, 0];
      }
    }
    return groups;
  }

  #refuseRowsWithoutTable(groups: Iterable<MeasurementRows>): void {
    const tables = this.#write.sets.flatMap((set) => set.tables);
    for (const rows of groups)
      for (let row = 0; row < rows.rows; row++) {
        const reason = this.#refusedTables.get(tables[rows.series[row]!]!);
        if (reason !== undefined) rows.refuse(row, reason);
      }
  }

  #emptyRows(
    name: string,
    { schema, schemaUid }: TableSchema,
    memory: WriteMemory,
  ): MeasurementRows {
    const rows = new MeasurementRows(name, memory);
    rows.begin({
      schema,
      schemaUid,
      keepDays: this.#environment.cache.limitedSchemas.get(schemaUid)?.table.keepDays,
      fields: new Map(schema.columns.slice(1).map((column) => [column.name, column])),
    });
    return rows;
  }

  #encode(
    groups: ReadonlyMap<TableSchema, MeasurementRows>,
    targets: Targets,
    stored: Progress['storedTables'],
  ): readonly VgroupSubmit[] {
    const { cache, payloads, nowMs } = this.#environment;
    for (const [{ database }, rows] of groups) {
      const marginOf = (row: number): number =>
        stored?.has(targets.uids[rows.series[row]!]!) === true ? 0 : RETRY_MARGIN_SECONDS;
      rows.complete();
      checkNumbers(rows, 'column');
      if (!this.#write.isPartial) requireNoRefusal(rows, targets, ErrorCode.TSC_INVALID_OPERATION);
      const options = cache.databaseOptions(database);
      // A rollup has its own `keep`, and its expired states are updated until they are removed.
      const isState = rows.rows > 0 && isStateTableName(targets.names[rows.series[0]!]!);
      checkTimes(
        rows,
        isState ? { ...options, keep: [Infinity, Infinity, Infinity] } : options,
        nowMs,
        this.#hasMargin ? marginOf : undefined,
      );
      if (!this.#write.isPartial)
        requireNoRefusal(rows, targets, ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE);
      this.#expired?.refuse(rows);
    }
    this.#result = tally(groups.values(), targets);
    if (this.#write.listsRefused === true && this.#result.expired + this.#result.refused > 0)
      this.#result = { ...this.#result, refusedRows: refusedRowsOf(groups.values()) };
    if (this.#write.isImport === true)
      this.#result = { ...this.#result, imported: { refusals: byReason(groups.values()) } };
    // If no row has a NULL, `nullErases` changes nothing. Turning it off saves the vnode from
    // looking for stored rows.
    const nullErases = this.#write.nullErases === true && [...groups.values()].some(hasNull);
    payloads.begin();
    for (const [schema, rows] of groups) {
      const options = this.#optionsOf(schema, rows, { ...this.#write, nullErases });
      if (options.rule === 'overwrite') sendNullColumns(rows);
      payloads.add(rows, targets, options, stored);
      if (options.rule === 'ignore') payloads.countRepeats(this.#repeats);
      freeBuffers([rows.seconds, ...rows.fields.map(({ numbers }) => numbers)]);
    }
    return payloads.take();
  }

  #optionsOf(
    { precision, update, database }: TableSchema,
    rows: MeasurementRows,
    duplicates: DuplicateOptions,
  ): TimeOptions {
    const { mode, copiedFrom } = this.#write;
    // A row also replaces an earlier one of the same write.
    if (mode === 'replace') return { precision, update: 1 };
    // A pipe sends the rows of its source's WAL. Those are meant for the value of `update` with
    // which the database was created, not for an altered one.
    if (copiedFrom !== undefined && duplicates.rule === undefined)
      return { precision, update: this.#environment.cache.databaseOptions(database).update };
    const rule = duplicateRuleOf(duplicates, update);
    if (rule !== 'overwrite') return { precision, update, rule };
    return { precision, update, rule, omitted: omittedValuesOf(rows, this.#ranges.get(rows)!) };
  }
}

/** None of its rows is sent, so it needs no uid and no vgroup. */
function addRefusedTarget(targets: Targets, name: string, schema: TableSchema): void {
  targets.names.push(name);
  targets.uids.push(0);
  targets.vgIds.push(0);
  targets.schemas.push(schema);
}

function requireNoRefusal(
  { refused, series, lines }: MeasurementRows,
  { names }: Targets,
  code: number,
): void {
  for (const [row, reason] of refused)
    throw new TaosError(code, undefined, {
      detail: `row ${lines[row]}, table "${names[series[row]!]}": ${reason}`,
    });
}

function tally(groups: Iterable<MeasurementRows>, { names }: Targets): RowsWritten {
  const counts = { rows: 0, expired: 0, refused: 0 };
  const refusals: RowRefusal[] = [];
  for (const { rows, refused, series, lines } of groups) {
    counts.rows += rows - refused.size;
    for (const [row, reason] of refused) {
      if (reason.startsWith(EXPIRED)) counts.expired++;
      else if (++counts.refused <= MAX_ROW_REFUSALS)
        refusals.push({ table: names[series[row]!]!, row: lines[row]!, reason });
    }
  }
  return { ...counts, refusals: refusals.sort((a, b) => a.row - b.row) };
}

function refusedRowsOf(groups: Iterable<MeasurementRows>): number[] {
  const positions: number[] = [];
  for (const { refused, lines } of groups)
    for (const row of refused.keys()) positions.push(lines[row]!);
  return positions.sort((a, b) => a - b);
}

function byReason(groups: Iterable<MeasurementRows>): RowsImported['refusals'] {
  const positions = new Map<string, number[]>();
  for (const { refused, lines } of groups) {
    for (const [row, reason] of refused) {
      if (!positions.has(reason)) positions.set(reason, []);
      positions.get(reason)!.push(lines[row]! - 1);
    }
  }
  // `EXPIRED` is worded for Telegraf, and would puzzle a user who imports a file.
  return Array.from(positions, ([reason, rows]) => ({
    reason: reason.replace(EXPIRED, 'Timestamp data out of range'),
    rows,
  }));
}
