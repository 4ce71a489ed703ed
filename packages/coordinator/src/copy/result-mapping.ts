/** Maps the result of an `insert … select` to the columns, tags and child tables that it writes. Pure. */
import {
  TABLE_NAME_MAX,
  SqlType,
  invalidOperation,
  isTextType,
  vectorValue,
  type Batch,
  type Column,
  type Precision,
  type Vector,
} from '@tdnode/common';
import type { RowSet, RowSetTable } from '@tdnode/contracts';
import { isValidQuotedName, type ValueContext } from '@tdnode/sql';
import type { WriteTarget } from '../catalog/write-targets.ts';
import { pickRows } from '../select/pick-rows.ts';
import { convertValue, convertVector, needsNoConversion, type Source } from './convert-values.ts';

/** Pairs the result column at position `at` with the column or tag that gets its values. */
interface Link {
  readonly at: number;
  readonly source: Source;
  readonly target: Column;
}

/** The maximum number of tables per write, because creating them blocks the mnode's thread. */
export const TABLES_PER_WRITE = 4096;

/** The mapping of one statement. */
export class ResultMapping {
  readonly #table: WriteTarget;
  readonly #context: ValueContext;
  readonly #columns: (Link & { readonly isConverted: boolean })[];
  readonly #tags: Link[];
  /** The result column that names the child table, or -1 if the target is not a supertable. */
  readonly #nameAt: number;
  /** The precision of the timestamps passed to the typed write (`writeRows`). */
  readonly #precision: Precision;

  /**
   * `listed` is the statement's column list, if it has one. `context` has the precision of the
   * target's database. Throws TSC_INVALID_OPERATION if the names or the result do not fit the
   * table.
   */
  constructor(
    table: WriteTarget,
    listed: readonly string[] | undefined,
    sources: readonly Source[],
    context: ValueContext,
  ) {
    const { columns, tags } = table.schema;
    const names = listed ?? columns.map(({ name }) => name);
    checkNames(table, names, sources);
    const linksTo = (targets: readonly Column[]): Link[] =>
      names.flatMap((name, at) => {
        const target = targets.find((one) => one.name === name);
        return target === undefined ? [] : [{ at, source: sources[at]!, target }];
      });
    const links = linksTo(columns);
    // The typed write rescales timestamps faster than `convertVector`, but takes one precision for
    // all columns. Unless all are timestamps of the same precision, they are converted here.
    const times = links.filter(({ target }) => target.type === SqlType.TIMESTAMP);
    const sent = times[0]!.source.precision;
    const isUniform = times.every(
      ({ source }) => source.type === SqlType.TIMESTAMP && source.precision === sent,
    );
    this.#table = table;
    this.#context = context;
    this.#columns = links.map((link) => ({
      ...link,
      isConverted: times.includes(link) ? !isUniform : !needsNoConversion(link.source, link.target),
    }));
    this.#tags = linksTo(tags);
    this.#nameAt = names.indexOf('tbname');
    this.#precision = isUniform ? sent : context.precision;
  }

  /** The rows of a batch for the typed write. The set may share memory with the batch. */
  rowSetOf(batch: Batch): RowSet {
    const { db, name } = this.#table;
    const { rows } = batch;
    const vectors = this.#columns.map((link) => {
      const vector = batch.columns[link.at]!;
      return link.isConverted ? convertVector(vector, rows, link, this.#context) : vector;
    });
    const columns = this.#columns.map(({ source, target, isConverted }) => ({
      name: target.name,
      type: isConverted ? target.type : source.type,
    }));
    const whole = { rows, columns: vectors };
    const set = { db, precision: this.#precision, columns, batch: whole };
    if (this.#nameAt < 0) return { ...set, tables: [{ name, rows, tags: [] }] };
    const byTable = rowsByTable(batch.columns[this.#nameAt]!, rows);
    return {
      ...set,
      supertable: name,
      tagNames: this.#tags.map(({ target }) => target.name),
      tables: Array.from(byTable, ([child, own]) => this.#childTable(child, batch, own)),
      batch:
        byTable.size === 1 ? whole : pickRows(whole, vectors.length, [...byTable.values()].flat()),
    };
  }

  #childTable(name: string, batch: Batch, rows: readonly number[]): RowSetTable {
    const tags = this.#tags.map(({ at, source, target }) =>
      convertValue(vectorValue(batch.columns[at]!, rows[0]!), source, target, this.#context),
    );
    return { name, rows: rows.length, tags };
  }
}

function checkNames(
  { name: table, isSupertable, schema }: WriteTarget,
  names: readonly string[],
  sources: readonly Source[],
): void {
  if (isSupertable && !names.includes('tbname'))
    throw invalidOperation(
      'insert data into super table is not supported',
      `name each row's child table: insert into ${table} (tbname, <tags>, <columns>) select …`,
    );
  const known = new Set(schema.columns.map(({ name }) => name));
  if (isSupertable) for (const { name } of [...schema.tags, { name: 'tbname' }]) known.add(name);
  const seen = new Set<string>();
  for (const name of names) {
    if (!known.has(name))
      throw invalidOperation('invalid column name', `there is no column "${name}" in "${table}"`);
    if (seen.has(name))
      throw invalidOperation('duplicated column name', `"${name}" is listed twice`);
    seen.add(name);
  }
  const time = schema.columns[0]!.name;
  if (!seen.has(time))
    throw invalidOperation('primary timestamp column can not be null', `the list lacks "${time}"`);
  if (sources.length !== names.length)
    throw invalidOperation(
      'invalid number of columns',
      `the query returns ${sources.length} columns for the ${names.length} of ${table} (${names.join(', ')})`,
    );
  if (isSupertable && !isTextType(sources[names.indexOf('tbname')]!.type))
    throw invalidOperation('table name invalid', 'the value of tbname must be a string');
}

/**
 * Groups the row positions by table name. A name is decoded only where it differs from the previous
 * row's.
 */
function rowsByTable(names: Vector, count: number): Map<string, number[]> {
  const byTable = new Map<string, number[]>();
  let previous: Uint8Array | undefined;
  let rows: number[] = [];
  for (let row = 0; row < count; row++) {
    const bytes = vectorValue(names, row) as Uint8Array | null;
    if (bytes === null) throw invalidOperation('table name invalid', 'the value of tbname is NULL');
    if (previous === undefined || Buffer.compare(bytes, previous) !== 0) {
      const name = checkedName(bytes);
      rows = byTable.get(name) ?? [];
      byTable.set(name, rows);
      previous = bytes;
    }
    rows.push(row);
  }
  return byTable;
}

function checkedName(bytes: Uint8Array): string {
  const name = Buffer.from(bytes).toString();
  if (bytes.length <= TABLE_NAME_MAX && isValidQuotedName(bytes)) return name;
  throw invalidOperation(
    'table name invalid',
    `tbname ${JSON.stringify(name.slice(0, TABLE_NAME_MAX))} must be 1 to ${TABLE_NAME_MAX} bytes of UTF-8 without control characters`,
  );
}
