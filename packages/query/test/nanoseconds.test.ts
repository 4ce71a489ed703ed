/** A nanosecond database keeps every digit: through the three REST formats, from memory, the WAL and files. */
import { startDnode } from '@tdnode/testcluster';
import { beforeAll, expect, test } from 'vitest';
import { DAY, createNanosecondRows, expectEveryDigit } from './nanosecond-rows.ts';

const dnode = await startDnode();
beforeAll(() => createNanosecondRows(dnode));

async function done(sql: string): Promise<readonly (readonly unknown[])[]> {
  const answer = await dnode.sql(sql);
  expect(answer, sql).toMatchObject({ status: 'succ' });
  return answer.data ?? [];
}

async function restOf(form: string, sql: string): Promise<string> {
  const url = `${dnode.rest}/rest/${form}`;
  const authorization = `Basic ${Buffer.from('root:taosdata').toString('base64')}`;
  const response = await fetch(url, { method: 'POST', body: sql, headers: { authorization } });
  return response.text();
}

test('queries read from memory', () => expectEveryDigit(dnode));

test('REST prints the integers, and nine digits with a zone', async () => {
  const sql = 'select ts, at from n.t1 where v = 1';
  expect(await restOf('sqlt', sql)).toContain('[[1609459200000000001,1609459200987654321]]');
  expect(await restOf('sqlutc', sql)).toContain('"2021-01-01T00:00:00.000000001+0000"');
});

test('queries read from the WAL after a kill, and from files after a stop', async () => {
  await dnode.kill();
  await dnode.start();
  await expectEveryDigit(dnode);
  await dnode.stop();
  await dnode.start();
  await expectEveryDigit(dnode);
});

test('out-of-range times are refused, continuous queries run, and having compares nanoseconds', async () => {
  const codeOf = async (sql: string): Promise<number | undefined> => (await dnode.sql(sql)).code;
  expect(await codeOf("insert into n.t1 values ('2200-01-01 00:00:00', 1, null)")).toBe(1547);
  expect(await codeOf('insert into n.t1 values (9223372036854775807, 1, null)')).toBe(1547);
  const stream = 'create table n.s as select count(*) from n.t1 interval(1s)';
  expect(await dnode.sql(stream)).toMatchObject({ status: 'succ' });
  expect(await dnode.sql('drop table n.s')).toMatchObject({ status: 'succ' });
  expect(await done('select spread(at) from n.t1')).toEqual([[864_197_532]]);
  const having = `select last(ts) from n.st group by tbname having last(ts) > '${DAY}000000002'`;
  expect(await done(having)).toEqual([[`${DAY}000000008`, 't1']]);
});

test('delete removes exactly the selected rows', async () => {
  await done('delete from n.t1 where ts >= 1609459200000000002 and ts < 1609459200000000008');
  expect(await done('select v from n.t1')).toEqual([[1], [3]]);
});
