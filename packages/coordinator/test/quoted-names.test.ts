/**
 * Backquoted names: any string can name a database, supertable, table, column, tag or alias. Names
 * round-trip byte for byte through `show create` and a restart.
 */
import { startDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';
import { createOddNames, expectOddNames } from './odd-names.ts';

const dnode = await startDnode();
beforeAll(() => createOddNames(dnode));

test('every clause accepts quoted names, before and after a restart', async () => {
  await expectOddNames(dnode);
  await dnode.stop();
  await dnode.start();
  await expectOddNames(dnode);
});

test('column names in results have no quotes', async () => {
  const { head } = await dnode.sql('select `Temp C`, `select` as `As Is` from `iot-data`.`T1`');
  expect(head).toEqual(['Temp C', 'As Is']);
});

test('the output of show create recreates the same objects', async () => {
  for (const table of ['`Wetter.Köln`', '`values`']) {
    const [[name, create]] = (await sql(dnode, `show create table \`iot-data\`.${table}`)) as [
      [string, string],
    ];
    const before = await sql(dnode, `describe \`iot-data\`.${table}`);
    await sql(dnode, 'create database if not exists again');
    const answer = await dnode.sql(create, '/rest/sql/again');
    expect(answer, create).toMatchObject({ status: 'succ' });
    expect(await sql(dnode, `describe again.\`${name}\``)).toEqual(before);
  }
  const [[, create]] = (await sql(dnode, 'show create table `iot-data`.`../../T 1`')) as [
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
    const answer = await dnode.sql(statement);
    expect(answer.desc, statement).toMatch(desc);
  }
});
