/** Rows that are older than their supertable's `keep`, and second points at one time. */
import { connect } from '@tdnode/client';
import { ErrorCode, MS_PER_DAY } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const NOW = Date.UTC(2024, 0, 1);
const ago = (days: number): number => NOW - days * MS_PER_DAY;
const ROWS = `values (${ago(90)}, 1) (${ago(60)}, 1) (${ago(2)}, 1)`;

async function open(options = '') {
  const { server } = await openWithTables(new ManualClock(NOW), options);
  onTestFinished(() => server.close());
  const warningOf = async (sql: string): Promise<string | undefined> => {
    const context = {
      user: 'root',
      password: '',
      pathDb: 'd',
      dialect: 3,
      signal: undefined,
      clientAddress: '127.0.0.1',
    } as const;
    return (await server.coordinator.execute(Buffer.from(sql), context)).warning;
  };
  return { server, warningOf };
}

test('an insert fails as a whole, until the keep is raised', async () => {
  const { server, warningOf } = await open('vgroups 2');
  await server.sql('create table n (ts timestamp, v int)');
  await server.sql(`insert into n ${ROWS}`);
  await server.sql('alter stable m keep 30');
  await expect(warningOf(`insert into a (ts, v) ${ROWS} b (ts, v) ${ROWS}`)).rejects.toMatchObject({
    code: ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE,
    detail: expect.stringMatching(/^4 row\(s\) are older than the 30 days that d\.m keeps.*raise/),
  });
  await expect(warningOf('insert into a (ts, v) select ts + 1s, v from n')).rejects.toMatchObject({
    code: ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE,
  });
  expect(await warningOf(`insert into a (ts, v) values (${ago(29)}, 1)`)).toBeUndefined();

  await server.sql('alter stable m keep 365');
  expect(await warningOf(`insert into a (ts, v) ${ROWS}`)).toBeUndefined();
  await server.advanceUntil(1000, async () => {
    expect(await server.sql('select count(*) from m')).toEqual([[4]]);
  });
});

test('an insert may have the rows that a rollup keeps', async () => {
  const { server, warningOf } = await open();
  await server.sql('alter stable m keep 30');
  await server.sql('create tsma daily on m function(max(v)) interval(1d) keep 70');
  expect(await warningOf(`insert into a (ts, v) values (${ago(60)}, 1)`)).toBeUndefined();
  await expect(warningOf(`insert into a (ts, v) ${ROWS}`)).rejects.toThrow('out of range');
});

test("a client's writer is told which rows are refused", async () => {
  const { server } = await open();
  await server.sql('alter stable m keep 30');
  const db = await connect(server.dnode.rest);
  onTestFinished(() => db.close());
  const refused: unknown[] = [];
  const writer = await db.writer('d.a', { onRefused: (rows) => void refused.push(rows) });
  await writer.write({ ts: new Date(ago(60)), v: 1 });
  await writer.write({ ts: new Date(ago(2)), v: 2 });
  await writer.close();
  expect(refused).toHaveLength(1);
  await server.sql('alter stable m keep 365');
  await server.advance(5000);
  expect(await server.sql('select v from a')).toEqual([[2]]);
});

test('points are refused one by one, unless a rollup or continuous query reads them', async () => {
  const { server, warningOf } = await open();
  const write = (days: number): Promise<void> =>
    server.writeLines(`p,id=1 v=1 ${ago(days)}\np,id=1 v=1 ${ago(1) + days}`);
  await write(2);
  await server.sql('alter stable p keep 30');
  await expect(write(60)).rejects.toThrow('beyond retention policy: older than keep 30');
  expect(await server.sql('select count(*) from p')).toEqual([[3]]);

  await server.sql('create tsma daily on p function(max(v)) interval(1d) keep 70');
  await write(60);
  expect(await server.sql('select count(*) from p')).toEqual([[4]]);
  await expect(write(90)).rejects.toThrow('older than keep 70');

  await server.sql('alter stable m keep 30');
  await server.sql('create table r as select sum(v) from m interval(1d)');
  expect(await warningOf(`insert into a (ts, v) ${ROWS}`)).toBeUndefined();
});

test.each([
  ['created', 'update 0'],
  ['altered', 'update 1'],
])('in a database %s with update 0, a point adds only what the row lacks', async (_, options) => {
  const { server } = await open(options);
  await server.sql('alter database d update 0');
  const at = ago(1);
  await server.writeLines(`p,id=1 a=1 ${at}\np,id=1 a=2,b=2 ${at}\np,id=1 b=3,s="x" ${at}`);
  await server.sql('flush database d');
  await server.writeLines(`p,id=1 a=4,s="y",c=4 ${at}\np,id=1 a=5 ${at - 1}`);
  await server.writeLines(`p,id=1 a=6,c=6 ${at}\np,id=1 a=7 ${at - 2}`);
  expect(await server.sql('select a, b, s, c from p order by ts')).toEqual([
    [7, null, null, null],
    [5, null, null, null],
    [1, 2, 'x', 4],
  ]);
});
