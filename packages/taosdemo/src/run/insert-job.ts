import { CellPool } from '../generate/cell-pool.ts';
import { columnType } from '../arguments.ts';
import { cellLines, type CsvInput } from '../generate/lines.ts';
import { rowSource } from '../generate/row-source.ts';
import type { ColumnSpec, DatabaseJob, InsertJob, TableJob } from '../job.ts';
import { readBytes } from '../read-file.ts';
import { Latencies } from '../report/latencies.ts';
import { summaryLines } from '../report/summary.ts';
import type { Terminal } from '../report/terminal.ts';
import { runAggregates } from './aggregates.ts';
import { createDatabaseSql, createSupertableSql, createTables, TableFamily } from './create.ts';
import type { Transport } from './transport.ts';
import { insertRows, type InsertTotals, type TableList } from './insert.ts';
import type { Run } from './run.ts';
import { vgroupLine, watchVgroups } from './vgroup-watch.ts';

/**
 * Runs an insert job: creates the databases, supertables and tables, writes the rows, and prints
 * the summary.
 */
export async function runInsertJob(job: InsertJob, run: Run): Promise<void> {
  const families: TableFamily[][] = [];
  for (const database of job.databases) {
    families.push(
      database.tables.map((tables) => familyOf(database, tables, job.seed, run.terminal)),
    );
  }
  await createAll(job, run, families);
  for (const [d, database] of job.databases.entries()) {
    for (const family of families[d]!) {
      if (!run.stop.isRequested) await insertInto(family, database, { job, run });
    }
  }
  if (!job.runsAggregates) return;
  for (const family of families.flat()) await runAggregates(family, run);
}

function familyOf(
  database: DatabaseJob,
  tables: TableJob,
  seed: number,
  terminal: Terminal,
): TableFamily {
  const { tagsFile, tags } = tables;
  const tagLines =
    tagsFile === undefined
      ? undefined
      : cellLines(csvInput(tagsFile, tables, database, terminal), tags);
  return new TableFamily(database.name, tables, { seed, tagLines });
}

async function createAll(job: InsertJob, run: Run, families: TableFamily[][]): Promise<void> {
  const { transports, terminal, stop } = run;
  const transport = transports.get('taosc');
  const started = performance.now();
  let created = 0;
  for (const [d, database] of job.databases.entries()) {
    if (database.drop) await transport.execute(`drop database if exists ${database.name}`, 0);
    await transport.execute(createDatabaseSql(database), 0);
    for (const [f, planned] of families[d]!.entries()) {
      const { isNormal, childTablesExist, autoCreate, childCount, supertable } = planned.job;
      const family = isNormal ? planned : await withSupertable(planned, { transport, terminal });
      families[d]![f] = family;
      if (childTablesExist || autoCreate || stop.isRequested) continue;
      const progress = terminal.progress(
        `create ${database.name}.${supertable}`,
        childCount,
        'tables',
      );
      const create = () =>
        createTables(family, { transport, threads: job.createThreads, stop, progress });
      const count = job.watchesVgroups
        ? await watchVgroups(database.name, { transport, terminal }, create)
        : await create();
      created += count;
      progress.stop();
    }
  }
  const seconds = ((performance.now() - started) / 1000).toFixed(4);
  terminal.line('');
  terminal.line(
    `Spent ${seconds} seconds to create ${created} tables with ${job.createThreads} thread(s)`,
  );
}

/**
 * Creates the family's supertable. If it already exists with another schema, returns a family with
 * that schema.
 */
async function withSupertable(
  family: TableFamily,
  { transport, terminal }: { readonly transport: Transport; readonly terminal: Terminal },
): Promise<TableFamily> {
  const { db, job } = family;
  await transport.execute(createSupertableSql(db, job), 0);
  const { rows } = await transport.query(`describe ${db}.${job.supertable}`, { dnodeIndex: 0 });
  const found = rows.map(([name, type, width, note]) => ({
    name: String(name),
    type: String(type),
    width: Number(width),
    isTag: note === 'TAG',
  }));
  const isSame = (specs: readonly ColumnSpec[], isTag: boolean): boolean => {
    const there = found.filter((column, i) => column.isTag === isTag && i > 0);
    const textOf = ({ name, type }: { name: string; type: string }): string => `${name} ${type}`;
    return there.map(textOf).join() === specs.map(textOf).join();
  };
  if (isSame(job.columns, false) && isSame(job.tags, true)) return family;
  terminal.line(`${db}.${job.supertable} already exists with different columns; writing to those`);
  const specsOf = (isTag: boolean): ColumnSpec[] =>
    found
      .filter((column, i) => column.isTag === isTag && i > 0)
      .map(({ name, type, width }) => {
        const known = columnType(type, `${db}.${job.supertable}: ${name}`);
        return { name, type: known, width: known === 'BINARY' || known === 'NCHAR' ? width : 0 };
      });
  return family.withColumns(specsOf(false), specsOf(true));
}

async function insertInto(
  family: TableFamily,
  database: DatabaseJob,
  { job, run }: { readonly job: InsertJob; readonly run: Run },
): Promise<void> {
  const { terminal, transports, stop } = run;
  const transport = transports.get(family.job.via);
  const tables = await tableList(family, transports.get('taosc'));
  const total = tables.count * family.job.insertRows;
  if (tables.count === 0)
    terminal.line(`${family.db}.${family.job.supertable} has no child tables to write`);
  if (total === 0) return;
  const source = rowSource(family.job, database.precision, {
    seed: job.seed,
    sample: sampleOf(family.job, database, terminal),
  });
  const into = `${family.db}.${family.job.isNormal ? family.job.prefix : family.job.supertable}`;
  const progress = terminal.progress(`insert ${into}`, total, 'rows');
  const totals: InsertTotals = { rows: 0, affected: 0, latencies: new Latencies() };
  const { threads, rowsPerRequest } = job;
  const onProgress = (): void => {
    progress.update(totals.rows, `avg ${totals.latencies.meanMs.toFixed(1)} ms per request`);
  };
  const started = performance.now();
  try {
    await insertRows({
      family,
      source,
      transport,
      threads,
      rowsPerRequest,
      stop,
      tables,
      totals,
      onProgress,
    });
  } finally {
    progress.stop();
    const seconds = (performance.now() - started) / 1000;
    for (const line of summaryLines(totals, { seconds, threads, into })) terminal.line(line);
  }
  if (job.watchesVgroups) terminal.line(await vgroupLine(family.db, transports.get('taosc')));
}

/** Returns the tables to write: those that this run creates, or the existing child tables. */
async function tableList(family: TableFamily, transport: Transport): Promise<TableList> {
  const { childTablesExist, childCount, childLimit, childOffset, supertable } = family.job;
  if (!childTablesExist) return { count: childCount, name: (index) => family.name(index) };
  const limit = childLimit < 0 ? '' : ` limit ${childLimit} offset ${childOffset}`;
  const { rows } = await transport.query(`select tbname from ${family.db}.${supertable}${limit}`, {
    dnodeIndex: 0,
  });
  return { count: rows.length, name: (index) => `${family.db}.${String(rows[index]![0])}` };
}

function sampleOf(
  tables: TableJob,
  database: DatabaseJob,
  terminal: Terminal,
): CellPool | undefined {
  const { sampleFile, columns } = tables;
  if (sampleFile === undefined) return undefined;
  return CellPool.of(cellLines(csvInput(sampleFile, tables, database, terminal), columns));
}

function csvInput(
  file: string,
  { csvOptions = {} }: TableJob,
  { precision }: DatabaseJob,
  terminal: Terminal,
): CsvInput {
  return {
    file,
    bytes: readBytes(file),
    options: csvOptions,
    precision,
    onNote: (note) => terminal.line(note),
  };
}
