/** A delete or `drop series` over many measurements is one change for `undo`. */
import { startCluster } from '@tdnode/testcluster';
import { objectsOf, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const SECOND = Math.floor(Date.now() / 1000) - 3600;

/** Each measurement has one point of host `a` and one of host `b`. */
async function open(measurements: number) {
  const cluster = await startCluster({ settings: { sqlDialect: 3 } });
  const dnode = cluster.first;
  const post = async (path: string, body: string | URLSearchParams): Promise<string> => {
    const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
    return (await fetch(dnode.rest + path, { method: 'POST', headers, body })).text();
  };
  const influx = async (q: string) =>
    JSON.parse(await post('/query', new URLSearchParams({ db: 'd', q }))).results[0];
  const write = (lines: readonly string[]) => post('/write?db=d&precision=s', lines.join('\n'));
  await sql(dnode, 'create database d vgroups 2 update 2');
  await write(
    Array.from({ length: measurements }, (_, i) => [
      `m${i},host=a v=1 ${SECOND}`,
      `m${i},host=b v=10 ${SECOND}`,
    ]).flat(),
  );
  return {
    cluster,
    influx,
    write,
    run: (text: string) => sql(dnode, text),
    changes: async () => (await objectsOf(dnode, 'show dropped')).filter(({ id }) => id !== null),
    async total(): Promise<number> {
      const { series = [] } = await influx('select sum(v) from /./');
      return series.reduce((sum: number, { values }) => sum + values[0][1], 0);
    },
  };
}

test.each([
  ["delete where host = 'a'", { kind: 'delete', rows: 261 }],
  ["drop series where host = 'a'", { kind: 'tables', tables: 261 }],
])('%s is one change, also after a restart', async (text, counts) => {
  const { cluster, influx, run, changes, total } = await open(261);
  await influx(text);
  await cluster.first.stop();
  await cluster.first.start();
  await cluster.advance(5000);
  expect(await changes()).toMatchObject([{ name: '*', sql: text, ...counts }]);
  expect(await total()).toBe(2610);
  expect(await run('undo last')).toEqual([[261]]);
  expect([await total(), await run('show dropped')]).toEqual([2871, []]);
});

test.each(['delete', 'drop series'])(
  'the undo of %s waits for a dropped measurement, and needs no purged one',
  async (verb) => {
    const { influx, run, changes, total } = await open(4);
    await influx(`${verb} where host = 'a'`);
    for (const text of ['drop table d.m0', 'purge table d.m0', 'drop table d.m2']) await run(text);
    const undoing = run('undo last');
    if (verb === 'delete') expect(await undoing).toEqual([[2]]);
    else await expect(undoing).rejects.toThrow('undo failed');
    expect([await total(), (await changes()).length]).toEqual([22, 1]);
    await run('undrop table d.m2');
    expect([await run('undo last'), await total()]).toEqual([[[1]], 33]);
  },
);

test('the undo keeps later rows, and brings back the results of a continuous query', async () => {
  const { cluster, influx, write, run, total } = await open(3);
  await run('create tsma r on d.m1 function(sum(v)) interval(1m)');
  await run('create stream s into d.sums as select _wstart, sum(v) as v from d.m2 interval(1m)');
  await cluster.advance(20_000);
  await influx("delete where host = 'a'");
  await write([`m1,host=a v=100 ${SECOND}`, `m2,host=c v=1000 ${SECOND}`]);
  await expect(run('undo last into d.saved')).rejects.toThrow('undo failed');
  expect([await run('undo last'), await total()]).toEqual([[[2]], 1132]);
  for (let round = 0; round < 3; round++) await cluster.advance(10_000);
  expect(await run('select v from d.sums')).toEqual([[1011]]);
});

test('measurements that are too large to copy return after a compaction', async () => {
  // A delete keeps links to files after its first million values.
  const FIELDS = Array.from({ length: 100 }, (_, i) => `f${i}=${i}`).join();
  const { influx, write, run, total } = await open(3);
  for (const name of ['m0', 'm1', 'm2'])
    for (let from = 0; from < 7000; from += 1000)
      await write(
        Array.from(
          { length: 1000 },
          (_, i) => `${name},host=a v=1,${FIELDS} ${SECOND - 1 - from - i}`,
        ),
      );
  await run('flush database d');
  await influx("delete where host = 'a'");
  await run('compact database d');
  expect([await total(), await run('undo last'), await total()]).toEqual([30, [[21_003]], 21_033]);
});
