/** `delete` and `update` take exactly the rows that they name. */
import { ErrorCode, StopController, TaosError, asCancelRequest } from '@tdnode/common';
import type { VnodeService } from '@tdnode/contracts';
import { openWithTables, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const NOW = Date.UTC(2024, 0, 1);
const T = NOW - 100_000;
const CONTEXT = { user: 'root', password: '', pathDb: 'd', signal: undefined, clientAddress: '' };

async function countOf(
  { coordinator }: Pick<DirectServer, 'coordinator'>,
  text: string,
  dialect: 2 | 3 = 2,
): Promise<number> {
  const result = await coordinator.execute(Buffer.from(text), { ...CONTEXT, dialect });
  return result.kind === 'affected' ? result.rows : NaN;
}

/** From `T` on, `a` has the values 1 to 3, and `b` 4 to 6. */
async function open(options = '') {
  const clock = new ManualClock(NOW);
  const { server } = await openWithTables(clock, `update 1 ${options}`);
  onTestFinished(() => server.close());
  const rows = (first: number): string => [0, 1, 2].map((i) => `(${T + i}, ${first + i})`).join('');
  await server.sql(`insert into a (ts, v) values ${rows(1)} b (ts, v) values ${rows(4)}`);
  const values = async (table = 'm'): Promise<unknown[]> =>
    (await server.sql(`select v from ${table} order by v`)).flat();
  /** A coordinator that runs `event` before its first write. */
  const interrupted = (event: () => Promise<unknown>): Pick<DirectServer, 'coordinator'> => {
    const events = [event];
    const write: VnodeService['write'] = async (...request) => {
      await events.pop()?.();
      return server.vnodes.write(...request);
    };
    return { coordinator: server.newCoordinator({ vnodes: { ...server.vnodes, write } }) };
  };
  return { server, clock, values, interrupted };
}

test.each([
  ['a where ts < $1', [2, 3, 4, 5, 6]],
  ['a where ts > $1', [1, 2, 4, 5, 6]],
  ['m where ts = $1', [1, 3, 4, 6]],
  ['m where ts <= $1', [3, 6]],
  ['m where ts >= $1 and g = 2', [1, 2, 3, 4]],
  ['m where ts > $1 and ts < $1', [1, 2, 3, 4, 5, 6]],
  ['m where false', [1, 2, 3, 4, 5, 6]],
  ['m where g = 1 and false', [1, 2, 3, 4, 5, 6]],
  ['m where g = 1 or v = 5', [4, 6]],
  ['m where g < v - 2', [1, 2, 3, 4]],
  ['m where g in (select v from a where v > 1)', [1, 2, 3]],
  ['a where g = 2 and ts > 0', [1, 2, 3, 4, 5, 6]],
])('delete from %s leaves %j, and the other supertable', async (rest, left) => {
  const { server, values } = await open();
  await server.sql('create table k (ts timestamp, v int) tags (g int)');
  await server.sql(`insert into c using k tags (1) values (${T + 1}, 7)`);
  const text = `delete from ${rest.replaceAll('$1', String(T + 1))}`;
  expect(await countOf(server, text)).toBe(6 - left.length);
  expect([await values(), await values('k')]).toEqual([left, [7]]);
});

test('a word is neither equal to a number, nor less or greater', async () => {
  const { server, values } = await open();
  await server.sql('alter table m add tag site binary(8)');
  await server.sql("update m set site = case when g = 1 then 'north' else '0' end where true");
  for (const where of ['tbname = 0', 'site in (1, 7)', 'v > 0 and (0 = tbname or v = 9)'])
    expect(await countOf(server, `delete from m where ${where}`, 3), where).toBe(0);
  for (const where of ['site <> 0', 'site between 1 and 2', 'site < 0', 'not site >= -1'])
    expect(await countOf(server, `delete from m where ${where}`, 3), where).toBe(0);
  await countOf(server, 'delete from m where site = 0', 3);
  expect(await values()).toEqual([1, 2, 3]);
});

test.each([
  ['m where ts < now', 6, []],
  ['m where g = 1', 3, [4, 5, 6]],
  ['m where v > 0', 0, [1, 2, 3, 4, 5, 6]],
])('of rows that keep hides, delete from %s takes %i', async (rest, count, left) => {
  const { server, clock, values } = await open();
  clock.advance(20 * 86_400_000);
  await server.sql('alter stable m keep 10');
  expect(await countOf(server, `delete from ${rest}`)).toBe(count);
  await server.sql('alter stable m keep 100');
  expect(await values()).toEqual(left);
});

test.each([
  'delete from m where g = 1',
  'delete from m where v < 4',
  'update m set v = 0 where g = 1',
])('%s spares a table that takes the name meanwhile', async (text) => {
  const { server, values, interrupted } = await open();
  const correcting = interrupted(async () => {
    await server.sql('drop table a');
    await server.sql(`insert into a using m tags (1) (ts, v) values (${T}, 1)`);
  });
  await expect(countOf(correcting, text)).rejects.toThrow(/Invalid table ID|Table does not exist/u);
  expect(await values()).toEqual([1, 4, 5, 6]);
});

/** A coordinator that runs `event` between its select and the lookup of the child table `a`. */
function beforeLookup(server: DirectServer, event: () => Promise<unknown>) {
  const { mnode } = server.dnode.core.coordinatorOptions;
  const tables = async (db: string, names: readonly string[]) => {
    if (names.includes('a')) await event();
    return mnode.tables(db, names);
  };
  const intercepted = new Proxy(mnode, {
    get(target, name) {
      const member = Reflect.get(target, name);
      if (name === 'tables') return tables;
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
  return { coordinator: server.newCoordinator({ mnode: intercepted }) };
}

async function swapNames(server: DirectServer): Promise<void> {
  for (const names of ['a rename to t', 'b rename to a', 't rename to b'])
    await server.sql(`alter table ${names}`);
}

test.each([
  ['delete from m where g = 1', ['2 1']],
  ['delete from m where g = 1 and v = 1', ['2 1']],
  ['update m set v = 7 where g = 1', ['1 7', '2 1']],
  ['update m set g = 7 where g = 1', ['2 1', '7 1']],
])('%s changes the right one of two tables that swap names', async (text, left) => {
  const { server } = await open();
  await server.sql('delete from m where true');
  await server.sql(`insert into a (ts, v) values (${T}, 1) b (ts, v) values (${T}, 1)`);
  let swapping: Promise<void> | undefined;
  const correcting = beforeLookup(server, () => (swapping ??= swapNames(server)));
  expect(await countOf(correcting, text)).toBe(1);
  const rows = await server.sql('select g, v from m order by g');
  expect(rows.map((row) => row.join(' '))).toEqual(left);
});

test('an update changes nothing while its tables keep swapping names', async () => {
  const { server, values } = await open();
  const correcting = beforeLookup(server, () => swapNames(server));
  await expect(countOf(correcting, 'update m set v = 0 where true')).rejects.toMatchObject({
    detail: expect.stringContaining('was dropped or renamed meanwhile'),
  });
  expect(await values()).toEqual([1, 2, 3, 4, 5, 6]);
});

test.each([
  ['delete from m where ts > $T', [1, 4]],
  ['delete from m where g > 0 and ts > $T', [1, 4]],
  ['delete from m where v % 2 = 0', [1, 3, 5]],
  ['update m set v = v + 10 where true', [11, 12, 13, 14, 15, 16]],
])('%s reaches a table that a split moves meanwhile, once', async (text, left) => {
  const { server, values, interrupted } = await open();
  await server.sql('flush database d');
  const correcting = interrupted(() => server.sql('split vgroup 2'));
  await countOf(correcting, text.replace('$T', String(T)));
  expect(await values()).toEqual(left);
});

test('a row that is deleted during an update does not come back', async () => {
  const { server, values, interrupted } = await open();
  const correcting = interrupted(() => server.sql(`delete from a where ts = ${T + 1}`));
  expect(await countOf(correcting, 'update a set v = v + 10 where true')).toBe(2);
  expect(await values('a')).toEqual([11, 13]);
});

test('a column that only a subquery reads is tested again before its row is deleted', async () => {
  const { server, values, interrupted } = await open();
  const correcting = interrupted(() => server.sql(`insert into a (ts, v) values (${T}, 9)`));
  await countOf(correcting, 'delete from a where exists (select 1 from b where b.v = a.v + 3)');
  expect(await values('a')).toEqual([9]);
});

test('now is one time for the whole statement', async () => {
  const { server, clock, values, interrupted } = await open();
  const correcting = interrupted(async () => {
    await server.sql(`insert into a (ts, v) values (${T}, 2)`);
    clock.advance(30_000);
  });
  await countOf(correcting, 'delete from a where v < 3 and ts > now - 2m');
  expect(await values('a')).toEqual([3]);
});

test('a step whose outcome is unknown is not computed again', async () => {
  const { server, values, interrupted } = await open();
  const lost = new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL);
  const correcting = interrupted(() => Promise.reject(lost));
  await expect(countOf(correcting, 'update a set v = v + 1 where true')).rejects.toMatchObject({
    code: lost.code,
  });
  expect(await values('a')).toEqual([1, 2, 3]);
  expect(await countOf(server, 'update a set v = v + 1 where true')).toBe(3);
});

test.each([
  ['leaves', new Error('closed'), true],
  ['cancels it', asCancelRequest(new Error('cancelled')), false],
])('an update has begun to write when its client %s', async (_, reason, isFinished) => {
  const { server, interrupted } = await open();
  // These rows take several steps.
  const rows = Array.from({ length: 20_000 }, (_row, i) => `(${T + 10 + i}, 1)`);
  await server.sql(`insert into a (ts, v) values ${rows.join('')}`);
  const signal = new StopController();
  const { coordinator } = interrupted(async () => signal.abort(reason));
  const text = Buffer.from('update a set v = v + 100 where true');
  const [outcome] = await Promise.allSettled([coordinator.execute(text, { ...CONTEXT, signal })]);
  expect(outcome.status).toBe(isFinished ? 'fulfilled' : 'rejected');
  expect(await server.sql('select v from a where v < 100 limit 1')).toHaveLength(
    isFinished ? 0 : 1,
  );
});

test('insert … select writes into no table of another supertable', async () => {
  const { server, values } = await open();
  await server.sql('create table k (ts timestamp, v int) tags (g int)');
  const text = "insert into k (tbname, ts, v) select 'b', ts, v from a";
  await expect(countOf(server, text)).rejects.toThrow('not a child table of k');
  expect(await values('b')).toEqual([4, 5, 6]);
});

test.each([
  [2, [[1]]],
  [3, [[null]]],
] as const)('with update 2 in dialect %i, a copied NULL leaves %j', async (dialect, rows) => {
  const { server } = await open();
  await server.sql('alter database d update 2');
  await countOf(server, 'insert into a (ts, v) select ts, f from b', dialect);
  expect(await server.sql('select v from a limit 1')).toEqual(rows);
});
