/** Writes with repeated timestamps, compared with a map of rows that resolves each as it arrives. */
import { SqlType, f64Vector, type SqlDialect } from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';
import { DirectServer } from '@tdnode/testcluster';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';

const NOW = Date.UTC(2024, 5, 1);
const COLUMNS = ['a', 'f', 'big', 's'] as const;
const SCHEMA = '(ts timestamp, a int, f float, big bigint unsigned, s nchar(4))';
const LITERALS = {
  a: ['1', '2', '-3'],
  f: ['0.5', '1.5', '0'],
  big: ['7', '18446744073709551614', '9007199254740993'],
  s: ["''", "'é'", "'温度'"],
};

type Values = Partial<Record<(typeof COLUMNS)[number], string>>;
type Verb = 'insert' | 'insert or ignore' | 'insert or replace';

interface Row {
  readonly table: string;
  readonly ts: number;
  readonly values: Values;
}

interface Write {
  readonly verb: Verb;
  readonly dialect: SqlDialect;
  readonly isTyped: boolean;
  readonly rows: readonly Row[];
}

const anyValue = (column: keyof Values) => fc.constantFrom('null', ...LITERALS[column]);
const anyTime = fc.integer({ min: NOW, max: NOW + 7 });
const anyRow: fc.Arbitrary<Row> = fc.record({
  table: fc.constantFrom('t1', 't2'),
  ts: anyTime,
  values: fc.record(
    { a: anyValue('a'), f: anyValue('f'), big: anyValue('big'), s: anyValue('s') },
    { requiredKeys: [] },
  ),
});
const anyWrite: fc.Arbitrary<Write> = fc.record({
  verb: fc.constantFrom<Verb>('insert', 'insert', 'insert or ignore', 'insert or replace'),
  dialect: fc.constantFrom<SqlDialect>(2, 3),
  isTyped: fc.boolean(),
  rows: fc.array(anyRow, { minLength: 1, maxLength: 5 }),
});
const anyUpdate = fc.integer({ min: 0, max: 2 });
const anyStep = fc.oneof(
  { weight: 8, arbitrary: anyWrite },
  fc.record({ update: anyUpdate }),
  fc.record({ deleted: anyTime }),
  fc.constantFrom('flush' as const, 'restart' as const),
);

class Model {
  readonly rows = new Map<string, Row>();
  update = 0;

  /** Returns the number of new timestamps. */
  write({ verb, dialect, rows }: Write): number {
    const before = this.rows.size;
    for (const row of rows) {
      const key = `${row.table} ${row.ts}`;
      const old = this.rows.get(key)?.values;
      const values = old === undefined ? row.values : this.#resolve(verb, dialect, old, row.values);
      this.rows.set(key, { ...row, values });
    }
    return this.rows.size - before;
  }

  lines(): string[] {
    return Array.from(this.rows.values(), ({ table, ts, values }) =>
      [table, ts, ...COLUMNS.map((name) => values[name] ?? 'null')].join().replaceAll("'", ''),
    ).sort();
  }

  #resolve(verb: Verb, dialect: SqlDialect, old: Values, sent: Values): Values {
    if (verb === 'insert or replace') return { ...old, ...sent };
    if (verb === 'insert or ignore' || this.update === 0) return old;
    if (this.update === 1) return sent;
    const kept = Object.entries(sent).filter(([, value]) => dialect === 3 || value !== 'null');
    return { ...old, ...Object.fromEntries(kept) };
  }
}

async function open(update: number, fs = new MemoryFileSystem()): Promise<DirectServer> {
  const server = await DirectServer.open(fs, new ManualClock(NOW));
  await server.sql(`create database if not exists d update ${update}`);
  await server.sql(`create table if not exists st ${SCHEMA} tags (g int)`);
  for (const name of ['t1', 't2'])
    await server.sql(`create table if not exists ${name} using st tags (1)`);
  return server;
}

function run(
  { coordinator }: Pick<DirectServer, 'coordinator'>,
  sql: string,
  dialect: SqlDialect = 2,
) {
  const login = { user: 'root', password: '', clientAddress: '', signal: undefined };
  return coordinator.execute(Buffer.from(sql), { ...login, pathDb: 'd', dialect });
}

function withNumbersOnly(write: Write): Write {
  const rows = write.rows.map(({ values: { big: _big, s: _s, ...values }, ...row }) => ({
    ...row,
    values,
  }));
  return { ...write, rows };
}

async function writeTyped(server: DirectServer, { verb, dialect, rows }: Write): Promise<number> {
  const sets = rows.map(({ table, ts, values }): RowSet => {
    const cells = Object.entries({ ts, ...values });
    return {
      db: 'd',
      tables: [{ name: table, rows: 1, tags: [] }],
      columns: cells.map(([name]) => ({
        name,
        type: name === 'ts' ? SqlType.TIMESTAMP : SqlType.DOUBLE,
      })),
      batch: {
        rows: 1,
        columns: cells.map(([, value]) => f64Vector(Float64Array.of(Number(value)))),
      },
    };
  });
  const rule = verb === 'insert or ignore' ? 'ignore' : 'overwrite';
  const written = await server.coordinator.writeRows(
    { sets, isPartial: false, nullErases: dialect === 3, ...(verb === 'insert' ? {} : { rule }) },
    { user: 'root' },
  );
  return written.rows - (written.discarded ?? 0);
}

async function writeText(server: DirectServer, { verb, dialect, rows }: Write): Promise<number> {
  const clauses = rows.map(({ table, ts, values }) => {
    const cells = { ts, ...values };
    return `${table} (${Object.keys(cells).join()}) values (${Object.values(cells).join()})`;
  });
  const result = await run(server, `${verb} into ${clauses.join(' ')}`, dialect);
  return result.kind === 'affected' ? result.rows : NaN;
}

async function storedLines(server: DirectServer): Promise<string[]> {
  const rows = await server.sql(`select tbname, ts, ${COLUMNS.join()} from st`);
  return rows.map((row) => row.map(String).join()).sort();
}

test('each row is resolved by the rule of its own write, for good', async () => {
  const steps = fc.array(anyStep, { minLength: 30, maxLength: 40 });
  const property = fc.property(anyUpdate, steps, async (created, all) => {
    const fs = new MemoryFileSystem();
    const model = new Model();
    model.update = created;
    let server = await open(created, fs);
    for (const step of all) {
      if (step === 'flush') await server.sql('flush database d');
      else if (step === 'restart') {
        await server.close();
        server = await open(created, fs);
      } else if ('update' in step) {
        model.update = step.update;
        await server.sql(`alter database d update ${step.update}`);
      } else if ('deleted' in step) {
        model.rows.delete(`t1 ${step.deleted}`);
        await server.sql(`delete from t1 where ts = ${step.deleted}`);
      } else {
        const write = step.isTyped ? withNumbersOnly(step) : step;
        const count = await (step.isTyped ? writeTyped : writeText)(server, write);
        const added = model.write(write);
        if (write.verb === 'insert or ignore') expect(count).toBe(added);
      }
      expect(await storedLines(server)).toEqual(model.lines());
    }
    await server.close();
  });
  await fc.assert(property, {
    numRuns: Number(process.env['TDNODE_CASES'] ?? 8),
    endOnFailure: true,
  });
});

test.each([0, 1, 2])('concurrent writes with update %i meet each other', async (update) => {
  const server = await open(update);
  const results = await Promise.all(
    Array.from({ length: 300 }, (_, i) =>
      run(server, `insert or ignore into t1 (ts, a) values (${NOW + ((i * 37) % 100)}, ${i})`),
    ),
  );
  expect(results.filter((one) => 'discarded' in one)).toHaveLength(200);
  expect(await server.sql('select count(*), max(a) from t1')).toEqual([[100, 99]]);
  await server.close();
});

test('a row that is written many times keeps the columns that are omitted', async () => {
  const server = await open(2);
  await run(server, `insert into t1 (ts, s) values (${NOW}, 'x')`);
  for (let i = 1; i <= 70; i++)
    await run(server, `insert into t1 (ts, a, f) values (${NOW}, ${i}, null)`, 3);
  expect(await server.sql('select a, f, s from t1')).toEqual([[70, null, 'x']]);
  await server.close();
});

test('insert … select counts what it discards, and can fill a column', async () => {
  const server = await open(0);
  await server.sql(`insert into t1 (ts, a, s) values (${NOW}, 7, 'x') (${NOW + 1}, 8, 'y')`);
  const copy = 'into t1 (ts, f, s) select ts, a, cast(null as nchar(4)) from t1';
  expect(await run(server, `insert ${copy}`)).toMatchObject({ rows: 0, discarded: 2 });
  expect(await run(server, `insert or replace ${copy}`)).toEqual({ kind: 'affected', rows: 2 });
  expect(await server.sql('select a, f, s from t1')).toEqual([
    [7, 7, null],
    [8, 8, null],
  ]);
  const repeating = 'into t2 (ts, a) select timetruncate(ts, 1s), a from t1';
  await expect(run(server, `insert ${repeating}`)).rejects.toThrow('rows would become one');
  expect(await run(server, `insert or ignore ${repeating}`)).toMatchObject({
    rows: 1,
    discarded: 1,
  });
  await server.close();
});

test('overwriting wide rows is limited per write, and insert … select stays within that', async () => {
  const server = await open(0);
  const rows = Array.from({ length: 2200 }, (_, i) => `(${NOW + i}, 1)`).join('');
  await server.sql('create table wide (ts timestamp, a int, s binary(16000))');
  await server.sql(`insert into t1 (ts, a) values ${rows}`);
  await server.sql("insert into wide (ts, s) select ts, repeat('x', 16000) from t1");
  await expect(server.sql(`insert or replace into wide (ts, a) values ${rows}`)).rejects.toThrow(
    'too many rows to overwrite',
  );
  await server.sql('insert or replace into wide (ts, a) select ts, a from t1');
  expect(await server.sql('select count(a), count(s) from wide')).toEqual([[2200, 2200]]);
  await server.close();
});
