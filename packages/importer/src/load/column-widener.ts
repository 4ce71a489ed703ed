/** Makes an integer column DOUBLE when the file has its first fraction, so that nothing is rounded. */
import { typeName } from '@tdnode/common';
import { quoteEscaped, quoteName } from '@tdnode/sql';
import type { PlannedColumn } from '../plan/column-converters.ts';
import type { ImportJob, ImportPlan } from '../plan/import-plan.ts';
import {
  causeOf,
  describeTable,
  errorCodeOf,
  qualifiedName,
  type TableName,
} from '../plan/table-schema.ts';
import type { BadValue } from '../values/converters.ts';
import { NumberConverter } from '../values/number-converter.ts';
import { valueColumns, type Row } from './row-converter.ts';

/** A column that still has integers, and its position in a row's values. */
interface Candidate extends Pick<PlannedColumn, 'name'> {
  readonly at: number;
  readonly converter: NumberConverter;
}

/** Widens the columns of one import. A preview only collects the statements. */
export class ColumnWidener {
  readonly statements: string[] = [];
  readonly notes: string[] = [];
  readonly #job: ImportJob;
  readonly #isPreview: boolean;
  #candidates: readonly Candidate[];

  constructor(job: ImportJob, plan: ImportPlan, isPreview: boolean) {
    this.#job = job;
    this.#isPreview = isPreview;
    this.#candidates = valueColumns(plan).flatMap(({ name, converter }, at) =>
      converter instanceof NumberConverter && converter.mayWiden ? [{ name, at, converter }] : [],
    );
  }

  /** Whether a row needs `widenFor`. */
  concerns(row: Row): boolean {
    for (const { at } of this.#candidates) if (isFraction(row.values[at])) return true;
    return false;
  }

  /** Widens the columns in which a row has fractions. Returns why it is refused, if that fails. */
  async widenFor(row: Row): Promise<BadValue | undefined> {
    for (const candidate of this.#candidates.filter(({ at }) => isFraction(row.values[at]))) {
      const { name, at, converter } = candidate;
      const fraction = row.values[at] as number;
      this.#candidates = this.#candidates.filter((other) => other !== candidate);
      const cause = await this.#alter(name);
      if (cause !== undefined)
        return { reason: `column ${name}: ${converter.refuseFractions(cause, fraction).reason}` };
      const change = `${this.#isPreview ? 'would change' : 'was changed'} from ${typeName(converter.type)} to DOUBLE`;
      this.notes.push(
        `column ${name} ${change}, because line ${row.line} has ${fraction}; fractions='refuse' or 'round' keeps a column's type`,
      );
      converter.widen();
    }
    return undefined;
  }

  /** Returns the cause if the server refuses. */
  async #alter(column: string): Promise<string | undefined> {
    const { database, signal } = this.#job;
    const table = await this.#schemaOwner();
    if (await this.#isLocked(table)) return `${table.name} has schema_lock 1`;
    const sql = `alter table ${qualifiedName(table)} modify column ${quoteName(column)} double`;
    this.statements.push(sql);
    if (this.#isPreview) return undefined;
    try {
      await database.execute(sql);
      return undefined;
    } catch (error) {
      if (signal?.aborted === true || errorCodeOf(error) === undefined) throw error;
      // Another import may have widened it meanwhile.
      const { columns } = await describeTable(database, this.#job.target);
      const isDouble = columns.some(({ name, type }) => name === column && type === 'double');
      return isDouble ? undefined : causeOf(error);
    }
  }

  /**
   * Whether the table has `schema_lock 1`. The importer must check that itself, because the server
   * cannot tell an import's `alter` from one that the user has typed.
   */
  async #isLocked(table: TableName): Promise<boolean> {
    const [row = {}] = await this.#job.database.query(`show create table ${qualifiedName(table)}`);
    return / SCHEMA_LOCK 1(?: KEEP \d+)?$/.test(String(Object.values(row).at(-1)));
  }

  /** The target, or its supertable. */
  async #schemaOwner(): Promise<TableName> {
    const { database, target } = this.#job;
    if (target.using !== undefined) return target.using.supertable;
    const [row] = await database.query(
      `select stable_name from information_schema.ins_tables where db_name = ${quoteEscaped(target.db)} and table_name = ${quoteEscaped(target.name)}`,
    );
    const supertable = row?.['stable_name'];
    return typeof supertable === 'string' && supertable !== ''
      ? { db: target.db, name: supertable }
      : target;
  }
}

function isFraction(value: Row['values'][number]): boolean {
  return typeof value === 'number' && !Number.isInteger(value);
}
