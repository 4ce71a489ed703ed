/** Operators that run on the dnodes of their rows give the coordinator's results, and send little. */
import { Coordinator } from '@tdnode/coordinator';
import { withoutPushDown } from '@tdnode/query';
import { allRowsOf, startCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { outcomeOf } from './outcome.ts';

const START_MS = 1_700_000_000_000;
const DEVICES = 12;
const CONTEXT = { user: 'root', password: '', pathDb: 'd', dialect: 3, clientAddress: '127.0.0.1' };

const stepsBy = (key: string) =>
  `select ts, v - lag(v) over (partition by ${key} order by ts) as d from m`;
const jumpsBy = (key: string) => `select count(*), sum(d) from (${stepsBy(key)}) where d > 0`;
const QUERIES = [
  jumpsBy('tbname'),
  jumpsBy('dev'),
  'select site, sum(x) from (select site, max(v) as x from m partition by tbname, site interval(5s)) group by site',
  'select tbname, percentile(v, 50) from m partition by tbname',
  "select median(v) filter (where tbname = 't1'), median(v) filter (where tbname = 't9') from m",
  'select sum(m.v * t.price) from m left asof join tariff t on m.ts >= t.ts',
];

async function clusterWith(dnodes: number, rows: number, replica = 1) {
  const settings = { sqlDialect: 3, balance: 0 };
  const cluster = await startCluster({ dnodes, settings });
  const { first } = cluster;
  await sql(first, `create database d keep 36500 replica ${replica} vgroups 3`);
  await sql(first, 'create table d.m (ts timestamp, v int) tags (dev int, site int)');
  await sql(first, 'create table d.tariff (ts timestamp, price int)');
  await sql(first, `insert into d.tariff values (${START_MS}, 2) (${START_MS + 50_000}, 3)`);
  await insertRows(first, 0, rows);
  return cluster;
}

async function insertRows(dnode: LocalDnode, from: number, to: number): Promise<void> {
  for (let start = from; start < to; start += 2000)
    for (let dev = 0; dev < DEVICES; dev++) {
      const rows = Array.from({ length: Math.min(2000, to - start) }, (_, i) => start + i).map(
        (row) => `(${START_MS + row * 1000 + dev},${(row * row + dev) % 17})`,
      );
      await sql(
        dnode,
        `insert into d.t${dev} using d.m tags (${dev}, ${dev % 2}) values ${rows.join('')}`,
      );
    }
}

/** With this budget, a thousand rows are the large side of a join. */
function coordinatorOf({ core }: LocalDnode, options = {}): Coordinator {
  return new Coordinator({ ...core.coordinatorOptions, queryMemoryBytes: 32 << 20, ...options });
}

const centralOutcomeOf = (dnode: LocalDnode, text: string) =>
  withoutPushDown(() => outcomeOf(coordinatorOf(dnode), text));

async function bytesSent(coordinator: Coordinator, text: string): Promise<number> {
  const lines = await outcomeOf(coordinator, `explain analyze ${text}`);
  const counts = [...String(lines).matchAll(/(\d+) bytes sent/g)];
  expect(counts).toHaveLength(3);
  return counts.reduce((sum, [, bytes]) => sum + Number(bytes), 0);
}

test('the bytes between three dnodes follow the result, and not the rows', async () => {
  const { first } = await clusterWith(3, 200);
  const coordinator = coordinatorOf(first);
  const before = await Promise.all(QUERIES.map((text) => bytesSent(coordinator, text)));
  await insertRows(first, 200, 2000);
  for (const [i, text] of QUERIES.entries()) {
    expect(await bytesSent(coordinator, text), text).toBe(before[i]);
    expect(await outcomeOf(coordinator, text), text).toEqual(await centralOutcomeOf(first, text));
  }
  expect(Math.max(...before)).toBeLessThan(2000);
});

test('a tag that no longer tells tables apart is noticed by the next select', async () => {
  const { first } = await clusterWith(1, 1000);
  const results = new Set();
  for (let dev = 1; dev < DEVICES; dev++) {
    const coordinator = coordinatorOf(first);
    results.add(String(await outcomeOf(coordinator, jumpsBy('dev'))));
    await sql(first, `alter table d.t${dev} set tag dev = 0`);
    const expected = await centralOutcomeOf(first, jumpsBy('dev'));
    expect(results).not.toContain(String(expected));
    for (let run = 0; run < 2; run++)
      expect(await outcomeOf(coordinator, jumpsBy('dev'))).toEqual(expected);
    await sql(first, `alter table d.t${dev} set tag dev = ${dev}`);
  }
});

test('a repeated select runs whole while it is small, and in parts once it has grown', async () => {
  const { first } = await clusterWith(1, 20);
  const { vnodes } = first.core.coordinatorOptions;
  const kinds = new Set();
  const query = (request) => {
    kinds.add(request.fragment.kind);
    return vnodes.query(request);
  };
  const coordinator = coordinatorOf(first, { vnodes: { ...vnodes, query } });
  const run = async () => {
    kinds.clear();
    const text = jumpsBy('tbname');
    expect(await outcomeOf(coordinator, text)).toEqual(await centralOutcomeOf(first, text));
    return [...kinds].join();
  };
  expect([await run(), await run()]).toEqual(['part', 'rows']);
  await insertRows(first, 20, 2000);
  expect([await run(), await run()]).toEqual(['rows,part', 'part']);
});

test('a part reads only the tables of a grant', async () => {
  const { first } = await clusterWith(1, 200);
  await sql(first, "create user u pass 'secret123!A'");
  await sql(first, 'revoke all on *.* from u');
  await sql(first, 'grant read on d.m with site = 0 to u');
  for (const key of ['tbname', 'dev']) {
    const text = `select count(d) from (${stepsBy(key)})`;
    expect(await outcomeOf(coordinatorOf(first), text, { user: 'u' })).toEqual([`${6 * 199}`]);
  }
});

test('parts that lack memory leave their work to the coordinator', async () => {
  const { first } = await clusterWith(1, 200);
  const { vnodes } = first.core.coordinatorOptions;
  let starved = 0;
  const query = (request) => {
    const { fragment } = request;
    if (fragment.kind !== 'part') return vnodes.query(request);
    starved++;
    const source = { ...fragment.source, memoryBudgetBytes: 100 };
    return vnodes.query({ ...request, fragment: { ...fragment, source } });
  };
  const text = 'select tbname, percentile(v, 50) from m partition by tbname';
  const rows = await outcomeOf(coordinatorOf(first, { vnodes: { ...vnodes, query } }), text);
  expect(rows).toHaveLength(DEVICES);
  expect(starved).toBe(3);
});

test('a result that is closed early leaves no memory in the vnodes', async () => {
  const { first } = await clusterWith(1, 12_000);
  const { pool } = first.core.coordinatorOptions;
  const { batches } = await first.core.coordinator.execute(Buffer.from(stepsBy('tbname')), CONTEXT);
  for await (const batch of batches) if (batch.rows > 0) break;
  await until(() => expect(pool.takenBytes('queries') + pool.takenBytes('buffers')).toBe(0));
});

test('another replica continues a part whose host is lost', async () => {
  const { first, dnodes } = await clusterWith(3, 12_000, 3);
  const run = (coordinator: Coordinator) =>
    coordinator.execute(Buffer.from(stepsBy('tbname')), CONTEXT);
  const expected = await withoutPushDown(async () =>
    allRowsOf((await run(coordinatorOf(first))).batches),
  );
  const rows = [];
  for await (const batch of (await run(first.core.coordinator)).batches) {
    if (rows.length === 0) await dnodes[2].kill();
    rows.push(...(await allRowsOf([batch])));
  }
  expect(rows.join()).toBe(expected.join());
});
