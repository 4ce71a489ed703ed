/** The database `iot-data`, all of whose names need backquotes, and queries that use them in every clause. */
import { sql, type ServerClient } from '@tdnode/testkit';
import { expect } from 'vitest';

export async function createOddNames(dnode: ServerClient): Promise<void> {
  for (const statement of [
    'create database `iot-data` keep 36500',
    'create stable `iot-data`.`Wetter.Köln` (ts timestamp, `Temp C` double, `select` int, `a``b` binary(8)) tags (`Ort/Lage` nchar(20), `now` int)',
    "insert into `iot-data`.`../../T 1` using `iot-data`.`Wetter.Köln` tags ('Süd', 1) values (1000, 1.5, 1, 'x')(2000, 2.5, 2, null)",
    "insert into `iot-data`.T1 using `iot-data`.`Wetter.Köln` (`Ort/Lage`) tags ('Nord') (TS, `select`) values (1000, 10)",
    'insert into `iot-data`.`T1` using `iot-data`.`Wetter.Köln` tags (null, 3) values (3000, 3.5, 30, null)',
    'create table `iot-data`.`values` (ts timestamp, `Ts` int, tS_ int)',
    'insert into `iot-data`.values (ts, `Ts`) values (1000, 7)',
  ])
    await sql(dnode, statement);
}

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

export async function expectOddNames(dnode: ServerClient): Promise<void> {
  for (const [query, rows] of queries) {
    const found = await sql(dnode, query);
    expect(found, query).toHaveLength(rows.length);
    expect(found, query).toEqual(expect.arrayContaining([...rows]));
  }
}
