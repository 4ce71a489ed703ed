/**
 * Backquoted names, end to end: any string can name a database, supertable, table, column, tag or
 * alias. Names round-trip byte for byte through `show create`, a restart, a dump and a restore.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { sql } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { runTool } from '../run-tool.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'names-'));
let from: Taosd;
let to: Taosd;

beforeAll(async () => {
  from = await startTaosd({ timezone: 'UTC' });
  to = await startTaosd({ timezone: 'UTC' });
  for (const statement of [
    'create database `iot-data` keep 36500',
    'create stable `iot-data`.`Wetter.Köln` (ts timestamp, `Temp C` double, `select` int, `a``b` binary(8)) tags (`Ort/Lage` nchar(20), `now` int)',
    "insert into `iot-data`.`../../T 1` using `iot-data`.`Wetter.Köln` tags ('Süd', 1) values (1000, 1.5, 1, 'x')(2000, 2.5, 2, null)",
    "insert into `iot-data`.T1 using `iot-data`.`Wetter.Köln` (`Ort/Lage`) tags ('Nord') (TS, `select`) values (1000, 10)",
    'insert into `iot-data`.`T1` using `iot-data`.`Wetter.Köln` tags (null, 3) values (3000, 3.5, 30, null)',
    'create table `iot-data`.`values` (ts timestamp, `Ts` int, tS_ int)',
    'insert into `iot-data`.values (ts, `Ts`) values (1000, 7)',
  ])
    await sql(from, statement);
});

afterAll(async () => {
  await from.dispose();
  await to.dispose();
  rmSync(folder, { recursive: true });
});

const NORTH = ['t1', 'Nord', null];
const SOUTH = ['../../T 1', 'Süd', 1];
const OTHER = ['T1', null, 3];

const queries: readonly [question: string, rows: readonly (readonly unknown[])[]][] = [
  ['select tbname, `Ort/Lage`, `now` from `iot-data`.`Wetter.Köln`', [NORTH, SOUTH, OTHER]],
  ['select `Temp C` from `iot-data`.`../../T 1` where `select` > 1', [[2.5]]],
  ['select x.`a``b` from `iot-data`.`../../T 1` x where x.`a``b` is not null', [['x']]],
  ['select sum(`select`) from `iot-data`.`Wetter.Köln` where `now` = 3', [[30]]],
  ["select sum(`select`) from `iot-data`.`Wetter.Köln` where tbname in (`T1`, 'nosuch')", [[30]]],
  ["select sum(`select`) from `iot-data`.`Wetter.Köln` where tbname in ('t1')", [[10]]],
  ['select `Summe``` from (select sum(`select`) as `Summe``` from `iot-data`.t1)', [[10]]],
  ['select `Ts`, ts_ from `iot-data`.`values`', [[7, null]]],
  ["show `iot-data`.tables like 't1'", [expect.anything(), expect.anything()]],
];

async function asked(dnode: Taosd): Promise<void> {
  for (const [query, rows] of queries) {
    const found = await sql(dnode, query);
    expect(found, query).toHaveLength(rows.length);
    expect(found, query).toEqual(expect.arrayContaining([...rows]));
  }
}

test('every clause accepts quoted names, before and after a restart', async () => {
  await asked(from);
  await from.stop();
  await from.start();
  await asked(from);
});

test('column names in results have no quotes', async () => {
  const { head } = await from.sql('select `Temp C`, `select` as `As Is` from `iot-data`.`T1`');
  expect(head).toEqual(['Temp C', 'As Is']);
});

test('the output of show create recreates the same objects', async () => {
  for (const table of ['`Wetter.Köln`', '`values`']) {
    const [[name, create]] = (await sql(from, `show create table \`iot-data\`.${table}`)) as [
      [string, string],
    ];
    const before = await sql(from, `describe \`iot-data\`.${table}`);
    await sql(from, 'create database if not exists again');
    const answer = await from.sql(create, '/rest/sql/again');
    expect(answer, create).toMatchObject({ status: 'succ' });
    expect(await sql(from, `describe again.\`${name}\``)).toEqual(before);
  }
  const [[, create]] = (await sql(from, 'show create table `iot-data`.`../../T 1`')) as [
    [string, string],
  ];
  expect(create).toBe('CREATE TABLE `../../T 1` USING `Wetter.Köln` TAGS ("Süd",1)');
});

test('invisible and overlong names are refused', async () => {
  const refusals: readonly [statement: string, desc: RegExp][] = [
    ['create table `iot-data`.`a\nb` (ts timestamp, a int)', /invalid name/],
    ['create table `iot-data`.`` (ts timestamp, a int)', /invalid name/],
    [`create table \`iot-data\`.\`${'ä'.repeat(97)}\` (ts timestamp, a int)`, /name too long/],
    [`create table again.c (ts timestamp, \`${'ä'.repeat(33)}\` int)`, /invalid column name/],
    ['create table again.c (ts timestamp, `tbname` int)', /invalid column name/],
    ['create table again.c (ts timestamp, `a` int, A int)', /duplicated column names/],
    ['create table again.c (ts timestamp, `a int)', /Syntax error/],
  ];
  for (const [statement, desc] of refusals) {
    const answer = await from.sql(statement);
    expect(answer.desc, statement).toMatch(desc);
  }
});

test('a dump stays in its folder, and is restored as it was', async () => {
  const at = (dnode: Taosd): string[] => ['-h', 'localhost', '-P', String(dnode.port)];
  await runTool('taosdump', [...at(from), '-o', 'out', 'iot-data'], folder);
  expect(readdirSync(path.join(folder, 'out', 'iot-data', 'stable'))).toEqual(['Wetter%2EKöln']);
  expect(existsSync(path.join(folder, 'out', 'iot-data', 'normal', 'values.parquet'))).toBe(true);
  await runTool('taosdump', [...at(to), '-i', 'out'], folder);
  await runTool('taosdump', [...at(to), '-i', 'out', '--verify'], folder);
  await asked(to);
});
