/** DDL for databases, supertables and tables, and parallel table creation. */
import { seededRandom } from '@tdnode/common';
import { tagCell } from '../generate/random-cells.ts';
import type { ColumnSpec, DatabaseJob, TableJob } from '../job.ts';
import type { Progress } from '../report/terminal.ts';
import type { Transport } from './transport.ts';
import { runWorkers, shareOf, type Stop } from './workers.ts';

/** Returns the `create database` statement of a job. */
export function createDatabaseSql({ name, options }: DatabaseJob): string {
  const words = options.map(([option, value]) => `${option} ${value}`);
  return ['create database if not exists', name, ...words].join(' ');
}

/** Returns the `create table … tags …` statement of a supertable. */
export function createSupertableSql(db: string, { supertable, columns, tags }: TableJob): string {
  return `create table if not exists ${db}.${supertable} (ts timestamp, ${declared(columns)}) tags (${declared(tags)})`;
}

function declared(columns: readonly ColumnSpec[]): string {
  return columns
    .map(({ name, type, width }) => {
      const length = type === 'BINARY' || type === 'NCHAR' ? `(${width})` : '';
      return `${name} ${type.toLowerCase()}${length}`;
    })
    .join(', ');
}

/** The tables that a job writes: their names, tags and DDL clauses. */
export class TableFamily {
  readonly db: string;
  readonly job: TableJob;
  readonly #seed: number;
  readonly #tagLines: readonly string[] | undefined;

  /** `tagLines` are the rows of the tags file. */
  constructor(
    db: string,
    job: TableJob,
    { seed, tagLines }: { readonly seed: number; readonly tagLines: readonly string[] | undefined },
  ) {
    this.db = db;
    this.job = job;
    this.#seed = seed;
    this.#tagLines = tagLines;
  }

  /** Returns a copy with another schema. */
  withColumns(columns: readonly ColumnSpec[], tags: readonly ColumnSpec[]): TableFamily {
    const job = { ...this.job, columns, tags };
    return new TableFamily(this.db, job, { seed: this.#seed, tagLines: this.#tagLines });
  }

  /** Returns a table's qualified name, such as `db.d7`. */
  name(child: number): string {
    return `${this.db}.${this.job.prefix}${child}`;
  }

  /** Returns `using db.meters tags (…)`, deterministic per seed. */
  using(child: number): string {
    return `using ${this.db}.${this.job.supertable} tags (${this.#tags(child)})`;
  }

  /** Returns one table's clause of a `create table` statement. */
  clause(child: number): string {
    const { isNormal, columns } = this.job;
    return isNormal
      ? `if not exists ${this.name(child)} (ts timestamp, ${declared(columns)})`
      : `if not exists ${this.name(child)} ${this.using(child)}`;
  }

  #tags(child: number): string {
    if (this.#tagLines !== undefined) return this.#tagLines[child % this.#tagLines.length]!;
    const random = seededRandom(this.#seed + child);
    return this.job.tags.map((tag) => tagCell(tag, child, random)).join(',');
  }
}

/** Creates all tables of a family and resolves with their number. */
export async function createTables(
  family: TableFamily,
  {
    transport,
    threads,
    stop,
    progress,
  }: {
    readonly transport: Transport;
    readonly threads: number;
    readonly stop: Stop;
    readonly progress: Progress;
  },
): Promise<number> {
  const { childCount, createBatch, isNormal } = family.job;
  const batch = isNormal ? 1 : createBatch;
  let done = 0;
  await runWorkers(Math.min(threads, childCount), stop, async (worker, shouldContinue) => {
    const [from, to] = shareOf(childCount, worker, Math.min(threads, childCount));
    for (let child = from; child < to && shouldContinue();) {
      const [sql, next] = createSql(family, child, Math.min(to, child + batch));
      await transport.execute(sql, worker);
      done += next - child;
      child = next;
      progress.update(done, '');
    }
  });
  return done;
}

/**
 * Builds one statement for the tables from `from` up to `to` or the size limit. Returns it with the
 * index of the next table.
 */
function createSql(family: TableFamily, from: number, to: number): readonly [string, number] {
  const clauses: string[] = [];
  let length = 'create table'.length;
  let child = from;
  for (; child < to; child++) {
    const clause = family.clause(child);
    length += 1 + Buffer.byteLength(clause);
    if (clauses.length > 0 && length > family.job.maxSqlBytes) break;
    clauses.push(clause);
  }
  return [`create table ${clauses.join(' ')}`, child];
}
