/**
 * The table that a continuous query writes, or the stable with a child table for each one that is read. Rows are keyed by
 * their window: to write one twice changes nothing.
 */
import { createHash } from 'node:crypto';
import {
  ErrorCode,
  TaosError,
  ticksOfStored,
  type Column,
  type SqlType,
  type TimeZone,
} from '@tdnode/common';
import { encodeChanges, type Session, type StreamDefinition, type TableMeta } from '@tdnode/rpc';
import { parseStatement, printName, printTableName, type SelectStatement } from '@tdnode/sql';
import type { Inserter } from '../insert.ts';
import { executeSelect, type SelectEnvironment } from '../select.ts';
import { keyOf, resultRows, type ResultRow } from './result-rows.ts';

/** What a table stands on. */
export interface ResultHost {
  readonly environment: SelectEnvironment;
  readonly inserter: Inserter;
  readonly session: Session & { readonly zone: TimeZone };
}

const NAME_BYTES_MAX = 192;

/** See the head of this file. */
export class ResultTable {
  readonly #meta: TableMeta;
  readonly #host: ResultHost;
  /** Columns of the results, the time first, as SQL names them. */
  readonly #columns: readonly string[];

  /** Throws 866 when the table is gone, 512 when it has other columns. */
  static async open(
    { db, table, uid }: StreamDefinition,
    results: readonly { readonly name: string; readonly type: SqlType }[],
    host: ResultHost,
  ): Promise<ResultTable> {
    const [meta] = await host.environment.mnode.tables(db, [table]);
    if (meta?.uid !== uid)
      throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
        detail: `there is no table ${db}.${table}`,
      });
    const columns = results.map((result, at) => {
      const column = columnFor(results, at, meta.schema.columns);
      if (column?.type === result.type) return printName(column.name);
      throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, undefined, {
        detail: `table ${db}.${table} has no column ${result.name} of the type that its continuous query returns`,
      });
    });
    return new ResultTable(meta, columns, host);
  }

  private constructor(meta: TableMeta, columns: readonly string[], host: ResultHost) {
    this.#meta = meta;
    this.#columns = columns;
    this.#host = host;
  }

  get meta(): TableMeta {
    return this.#meta;
  }

  /** Writes rows, those of each table as one record of a log. */
  async write(rows: readonly ResultRow[]): Promise<void> {
    if (rows.length === 0) return;
    const columns = `(${this.#columns.join()})`;
    const clauses = partsOf(rows).map((part) => {
      const values = part.map((row) => row.values).join('');
      return `${this.#into(part[0]!)} ${binary(columns)} values ${values}`;
    });
    const { inserter, session } = this.#host;
    await inserter.execute(Buffer.from(`insert into ${clauses.join(' ')}`, 'latin1'), session);
  }

  /** Rows of windows that begin in `[from, end)`, by key. */
  async read(from: number, end: number, signal: AbortSignal): Promise<Map<string, ResultRow>> {
    const { environment, session } = this.#host;
    const { schema, kind } = this.#meta;
    const time = printName(schema.columns[0]!.name);
    const names = kind === 'stable' ? [...this.#columns, 'tbname'] : this.#columns;
    const range = `${time} >= ${ticksOfStored(from)} and ${time} < ${ticksOfStored(end)}`;
    const sql = `select ${names.join()} from ${printTableName(this.#meta)} where ${range}`;
    const select = parseStatement(sql) as SelectStatement;
    const { batches } = await executeSelect(select, session, environment, signal);
    const rows = new Map<string, ResultRow>();
    for await (const batch of batches)
      for (const row of resultRows(batch, this.#columns.length - 1)) rows.set(keyOf(row), row);
    return rows;
  }

  /** What a row that `read` found is known by, if `row` was written there. */
  keyOf(row: ResultRow): string {
    const { time, part } = row;
    return part === undefined ? keyOf(row) : `${time} ${this.#childOf(part.name)}`;
  }

  /**
   * Writes rows in the place of `stored` ones. Where the database keeps the first of two rows under one time, those are
   * deleted before: for that moment nobody finds them.
   */
  async replace(rows: readonly ResultRow[], stored: readonly ResultRow[]): Promise<void> {
    const { environment } = this.#host;
    const database = await environment.mnode.database(this.#meta.db);
    if (database?.options.update === 0)
      for (const part of partsOf(stored)) await this.#delete(part);
    await this.write(rows);
  }

  async #delete(rows: readonly ResultRow[]): Promise<void> {
    const { vnodes, mnode } = this.#host.environment;
    const name = rows[0]!.part?.name;
    const [table] = name === undefined ? [this.#meta] : await mnode.tables(this.#meta.db, [name]);
    if (table === undefined) return;
    const changes = rows.map(({ time }) => ({
      kind: 'deleteRows' as const,
      uid: table.uid,
      isStable: false,
      from: time,
      to: time,
    }));
    await vnodes.write(table.vgId, 'change', encodeChanges(changes));
  }

  /** Where a row goes, as `insert` has it. */
  #into({ part }: ResultRow): string {
    const { db, schema } = this.#meta;
    const table = binary(printTableName(this.#meta));
    if (part === undefined) return table;
    const child = binary(printTableName({ db, name: this.#childOf(part.name) }));
    const tags = binary(schema.tags.map(({ name }) => printName(name)).join());
    return `${child} using ${table} (${tags}) tags ${part.tags}`;
  }

  /** The child table for results of `source`: `hourly_d1`, or a number that stands for a name that is too long. */
  #childOf(source: string): string {
    const name = `${this.#meta.name}_${source}`;
    if (Buffer.byteLength(name) <= NAME_BYTES_MAX) return name;
    return `t_${createHash('sha256').update(name).digest('hex')}`;
  }
}

/**
 * Where the result at `at` goes: the column that is called so, else the one in its place, which whoever made the table gave
 * a name of his own. A column that was dropped is not taken for the one behind it.
 */
function columnFor(
  results: readonly { readonly name: string }[],
  at: number,
  columns: readonly Column[],
): Column | undefined {
  const own = columns[at];
  if (at === 0) return own;
  const named = columns.find(({ name }, i) => i > 0 && name === results[at]!.name);
  if (named !== undefined) return named;
  const isOther = results.some(({ name }, i) => i > 0 && name === own?.name);
  return isOther ? undefined : own;
}

/** Rows of each table, in their order. */
function partsOf(rows: readonly ResultRow[]): ResultRow[][] {
  const parts = new Map<string, ResultRow[]>();
  for (const row of rows) {
    const name = row.part?.name ?? '';
    const part = parts.get(name);
    if (part === undefined) parts.set(name, [row]);
    else part.push(row);
  }
  return [...parts.values()];
}

/** Text as a binary string, a character a byte. */
function binary(text: string): string {
  return Buffer.from(text).toString('latin1');
}
