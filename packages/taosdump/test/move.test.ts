/** `--move` from an imitation of TDengine 3. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from '@tdnode/client';
import { startDnode } from '@tdnode/testcluster';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { parseArguments, type MoveCommand } from '../src/arguments.ts';
import { runMove } from '../src/move.ts';
import { openCluster } from '../src/open-cluster.ts';
import { RestClient } from '../src/source/rest-client.ts';
import { restSource } from '../src/source/rest-source.ts';
import { AdapterImitation, type Schema } from './adapter-imitation.ts';

const dnode = await startDnode();
const db = await connect(dnode.rest, { database: 'plant', dialect: 3 });
const root = mkdtempSync(path.join(tmpdir(), 'taosdump-move-'));
afterAll(async () => {
  await db.close();
  rmSync(root, { recursive: true });
});
beforeEach(async () => {
  await db.execute('drop database if exists plant');
});

const T = BigInt(Date.UTC(2024, 0, 1)) * 1000n;
const TS = ['ts', 'TIMESTAMP', 8] as const;
const time = (micros: number): string =>
  `"2024-01-01T00:00:00.${String(micros).padStart(6, '0')}Z"`;
const valuesOf = (sql: string) => db.query<unknown[]>(sql, [], { rowMode: 'array' });

function meters(): Schema {
  const tables: Schema['tables'] = {};
  for (let i = 0; i < 15; i++)
    tables[`D${i}`] = {
      tags: [String(i), '0.1'],
      rows: Array.from({ length: 2 * i }, (_, row) => [time(row), String(row)]),
      ttl: i === 3 ? 7 : 0,
    };
  return {
    fields: [TS, ['v', 'INT', 4], ['g', 'INT', 4, 'TAG'], ['lat', 'DOUBLE', 8, 'TAG']],
    tables,
    comment: 'hall 1',
  };
}

async function setUp(schemas: Record<string, Schema>) {
  const adapter = new AdapterImitation(schemas);
  const url = await adapter.listen();
  const folder = mkdtempSync(path.join(root, 'dump-'));
  /** Each line that is printed, and whether rows had been read by then. */
  const printed = new Map<string, boolean>();
  const print = (line: string): void =>
    void printed.set(
      line,
      adapter.statements.some((sql) => sql.startsWith('select * from `')),
    );
  const move = async (line: string) => {
    const words = `--move --rest ${url} --rest-user old --rest-password secret -P ${dnode.port} -T 1 ${line}`;
    const command = parseArguments([...words.split(' '), '-o', folder, '-c', root]) as MoveCommand;
    const target = await openCluster(command.dump.connection, print);
    const rest = new RestClient(url, command.dump.restLogin);
    try {
      return await runMove({ rest, source: await restSource(rest), target }, command, {
        print,
        warn: print,
      });
    } finally {
      await Promise.all([rest.close(), target.close()]);
    }
  };
  return { adapter, printed, move };
}

test('every table, value and option arrives, beyond the row limit', async () => {
  const fields = [
    TS,
    ['at', 'TIMESTAMP', 8],
    ['ok', 'BOOL', 1],
    ['f', 'FLOAT', 4],
    ['d', 'DOUBLE', 8],
    ['n', 'BIGINT', 8],
    ['s', 'VARCHAR', 8],
    ['w', 'NCHAR', 2],
    ['b', 'VARBINARY', 2],
    ['info', 'JSON', 4095, 'TAG'],
  ] as const;
  const rows = [
    [
      '"1969-12-31T23:59:59.999995Z"',
      time(1),
      'true',
      '1.2e-07',
      '5e-324',
      '9007199254740993',
      '"a\\u0000\\"\xff"',
      '"\xe7\x94\xb5"',
      '"00ff"',
    ],
    ['"2100-01-01T00:00:00.000000Z"', ...Array.from({ length: 8 }, () => 'null')],
  ];
  const every = { fields, tables: { e: { tags: ['{"k":1}'], rows } } };
  const window = {
    fields: [TS, ['v', 'INT', 4]] as const,
    tables: { window: { tags: [], rows: [[time(0), '1']] } },
  };
  const { move, printed } = await setUp({ meters: meters(), every, window });
  expect(await move('-A')).toMatchObject({
    problems: [],
    totals: { databases: 1, tables: 17, rows: 213 },
  });
  expect([...printed.keys()]).toContain('plant: 213 rows in the source, 213 copied');

  expect(await valuesOf('select * from every')).toEqual([
    [
      -5n,
      T + 1n,
      true,
      1.2e-7,
      5e-324,
      2n ** 53n + 1n,
      Buffer.from('a\0"\xff', 'latin1'),
      '电',
      Buffer.of(0, 255),
      { k: 1 },
    ],
    [BigInt(Date.UTC(2100, 0, 1)) * 1000n, ...Array.from({ length: 8 }, () => null), { k: 1 }],
  ]);
  expect(await valuesOf("select tags g, lat from meters where tbname = 'D0'")).toEqual([[0, 0.1]]);
  expect((await db.query('show databases')).find(({ name }) => name === 'plant')).toMatchObject({
    replica: 1,
    days: 1,
    precision: 'us',
    update: 2,
  });
  expect(await db.query('show ttls')).toMatchObject([{ table_name: 'D3', ttl: 7 }]);
  expect(await db.query('show comments')).toMatchObject([
    { table_name: 'meters', comment: 'hall 1' },
  ]);
});

test('what cannot come along is listed before any row is read', async () => {
  const tag = ['g', 'INT', 4, 'TAG'] as const;
  const { move, printed } = await setUp({
    ticks: { fields: [TS, ['id', 'INT', 4, 'PRIMARY KEY'], tag], tables: {} },
    prices: { fields: [TS, ['price', 'DECIMAL(10, 2)', 8], tag], tables: {} },
    joined: { fields: [TS, ['v', 'INT', 4], tag], tables: {}, isVirtual: true },
    raw: {
      fields: [
        TS,
        ['level', 'TINYINT UNSIGNED', 1],
        ['n', 'BIGINT', 8],
        ['g', 'SMALLINT', 2, 'TAG'],
      ],
      tables: { r: { tags: ['-32768'], rows: [[time(0), '255', String(-(2n ** 63n))]] } },
    },
  });
  const omissions = [
    'plant.joined is left out, because it is virtual',
    'plant.prices is left out, because price has the type DECIMAL(10, 2)',
    'n of plant.raw has the value -9223372036854775808, which becomes NULL',
    'plant.ticks is left out, because it has a composite key, with id',
  ];
  expect((await move('plant')).problems).toEqual(omissions);
  for (const line of [
    ...omissions,
    'streams are not copied: hourly',
    'users are not copied: old',
    'views are not copied, and could not be listed: syntax error',
    'plant gets replica 1 instead of 3, because the cluster has no more dnodes',
  ])
    expect(printed.get(line), line).toBe(false);
  expect(await valuesOf('select level, n, g from raw')).toEqual([[255, null, -32_768]]);
});

test('a result that ends early fails the move, which then resumes, and notices new rows', async () => {
  const schema = meters();
  const { adapter, move } = await setUp({ meters: schema });
  adapter.cutShort = /^select tags .* offset 12$/u;
  await expect(move('plant')).rejects.toThrow('returned 12 of the 15 rows');
  adapter.cutShort = /`D9` where/u;
  await expect(move('plant')).rejects.toThrow('returned 12 of the 18 rows of plant.`D9`');
  adapter.cutShort = undefined;
  adapter.statements.length = 0;
  expect(await move('plant')).toMatchObject({ problems: [], totals: { rows: 210 } });
  expect(adapter.statements.filter((sql) => sql.includes('`D8`'))).toEqual([]);

  schema.tables['D1']!.rows.push([time(99), '1']);
  expect((await move('plant')).problems).toEqual([
    expect.stringContaining('now has 211 rows in plant.meters, and 210 were copied'),
  ]);
  await expect(move('plant meters')).rejects.toThrow('started with other options');
});

test('tables, times and another name can be chosen', async () => {
  const { move } = await setUp({ meters: meters() });
  const outcome = await move(`-S ${T + 2n} -E ${T + 20n} -W plant=copy plant \`D14\``);
  expect(outcome).toMatchObject({ problems: [], totals: { tables: 1, rows: 19 } });
  expect(await valuesOf('select min(v), max(v) from copy.meters')).toEqual([[2, 20]]);
});

test('a wrong password of the source is reported', async () => {
  const { move } = await setUp({});
  await expect(move('-A --rest-password wrong')).rejects.toThrow('Authentication failure');
});
