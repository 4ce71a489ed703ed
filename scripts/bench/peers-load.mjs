// Loads the tables of `peers` into each engine, in the layout that suits it.
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { DB, cpuMs } from './own-server.mjs';

/** With the longest rows, a statement stays below 1 MiB. */
const ROWS_PER_STATEMENT = 4000;
/** The rows whose statements DuckDB makes at a time. */
const ROWS_PER_STEP = 50 * ROWS_PER_STATEMENT;
/** A memtable is flushed at a third of `cache` × `blocks` MB, here 42 GB, or when memory is short. */
const LARGE_MEMTABLES = 'cache 128 blocks 1000';
const IDLE_CHECK_MS = 500;
/** A server that uses less than this share of a core has no background work left. */
const IDLE_SHARE = 0.1;

export async function loadDuckDb(duckdb, tables) {
  for (const table of tables)
    await duckdb.rows(`create table ${table.name} as
      select epoch_ms(ms) as ts, * exclude (n, child, ms) from (${table.select()})`);
  await duckdb.rows('checkpoint');
}

/** Copies DuckDB's tables. Each is sorted by child table and time, and merged into one part. */
export async function loadClickHouse(clickhouse, duckdb, tables) {
  for (const { name, columns, tags } of tables) {
    const file = path.join(clickhouse.folder, `${name}.parquet`);
    const fields = [...columns, ...tags].map((field) => `${field.name} ${field.clickhouseType}`);
    await duckdb.rows(`copy ${name} to '${file}'`);
    await clickhouse.rows(`create table ${name} (ts DateTime64(3), ${fields})
      engine MergeTree order by (${tags[0].name}, ts)`);
    await clickhouse.rows(`insert into ${name} select * from file('${file}')`);
    await clickhouse.rows(`optimize table ${name} final`);
  }
}

/** Inserts the rows as SQL text. Unless they are to stay `inMemtable`, flushes and compacts them. */
export async function loadTdnode(server, duckdb, tables, { vgroups, inMemtable }) {
  await server.recreate(`vgroups ${vgroups} ${inMemtable ? LARGE_MEMTABLES : ''}`);
  for (const table of tables) {
    const declared = (fields) => fields.map(({ name, type }) => `${name} ${type}`);
    await server.rows(`create table ${table.name} (ts timestamp, ${declared(table.columns)})
      tags (${declared(table.tags)})`);
    for (let from = 0; from < table.rows; from += ROWS_PER_STEP)
      for (const [statement] of await duckdb.rows(insertsOf(table, from)))
        await server.rows(statement);
  }
  if (!inMemtable) {
    await server.rows(`flush database ${DB}`);
    await server.rows(`compact database ${DB}`);
  }
  await untilIdle(server);
}

/** DuckDB's select of the insert statements for one step's rows. */
function insertsOf(table, from) {
  const { name, columns, tags } = table;
  const target = `'${name}' || child || ' using ${name} tags (' || any_value(${literalsOf(tags)}) || ')'`;
  const values = `string_agg('(' || ms || ',' || ${literalsOf(columns)} || ')', '' order by n)`;
  const clauses = `select n // ${ROWS_PER_STATEMENT} as number, child, ${target} || ' values ' || ${values} as clause
    from (${table.select(from, from + ROWS_PER_STEP)}) group by number, child`;
  return `select 'insert into ' || string_agg(clause, ' ' order by child) from (${clauses})
    group by number order by number`;
}

/** DuckDB's expression for the fields' values as SQL literals. No string has a quote. */
function literalsOf(fields) {
  const literals = fields.map(({ name, type }) =>
    type.startsWith('varchar') ? `'''' || ${name} || ''''` : `coalesce(${name}::varchar, 'null')`,
  );
  return `concat_ws(',', ${literals})`;
}

/** Compaction goes on in the background, and would count as the CPU time of queries. */
async function untilIdle(server) {
  for (;;) {
    const beforeMs = cpuMs([server]);
    await pause(IDLE_CHECK_MS);
    if (cpuMs([server]) - beforeMs < IDLE_SHARE * IDLE_CHECK_MS) return;
  }
}
