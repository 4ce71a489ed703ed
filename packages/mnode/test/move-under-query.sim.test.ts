/** Queries that have returned rows, and still read a vnode when it moves. */
import { ErrorCode } from '@tdnode/common';
import { startCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const BEGIN = 1_600_000_000_000;
/** With 400 bytes each, more than a vnode reads ahead. */
const ROWS = 30_000;
const ROWS_PER_STATEMENT = 1000;
const VGROUP = 2;
const WAITING = 'queries still read the old vnode on dnode 2';
/** With room in `tempDir`, a paused query would read its vnode to the end. */
const SETTINGS = { numOfMnodes: 1, balance: 0, maxTmpDirGB: 0 };

/** Two dnodes, of which the second has the only vnode. */
async function open(settings = {}) {
  const cluster = await startCluster({
    dnodes: 2,
    settings: { ...SETTINGS, ...settings },
  });
  const [first, second] = cluster.dnodes as [LocalDnode, LocalDnode];
  await sql(first, 'create database d');
  await sql(first, 'create table d.t (ts timestamp, v binary(400))');
  expect((await sql(first, 'show dnodes')).map((row) => row[2])).toEqual([0, 1]);
  for (let from = 0; from < ROWS; from += ROWS_PER_STATEMENT) {
    const times = Array.from({ length: ROWS_PER_STATEMENT }, (_, i) => BEGIN + from + i);
    const rows = times.map((time) => `(${time},'${String(time).padEnd(400, 'x')}')`);
    await sql(first, `insert into d.t values ${rows.join('')}`);
  }
  return { cluster, first, second };
}

/**
 * Reads the first batch of all rows, and returns a function that counts them to the end. The dnode
 * must have the vnode, since the sockets to another could buffer the whole result.
 */
async function beginQuery(dnode: LocalDnode): Promise<() => Promise<number>> {
  const { batches } = await dnode.core.coordinator.query('select * from d.t', {
    user: 'root',
    password: '',
    pathDb: 'd',
    dialect: 3,
    timezone: 'UTC',
    signal: undefined,
    clientAddress: '127.0.0.1',
  });
  const counts = (async function* () {
    for await (const batch of batches) yield batch.rows;
  })();
  let rows = (await counts.next()).value ?? 0;
  return async () => {
    for await (const count of counts) rows += count;
    return rows;
  };
}

async function moveWait(dnode: LocalDnode): Promise<unknown> {
  return (await sql(dnode, 'show cluster vnodes')).at(-1)!.at(-1);
}

const hasVnode = (dnode: LocalDnode): boolean => dnode.fs.exists(`/data/vnode/vnode${VGROUP}`);

test('a move waits for a query, while writes and other queries go on', async () => {
  const { cluster, first, second } = await open();
  const finish = await beginQuery(second);
  await sql(first, `alter dnode 2 balance "vnode:${VGROUP}-dnode:1"`);
  await until(async () => (await moveWait(first)) === WAITING);
  await cluster.advance(10_000);
  await sql(second, `insert into d.t values (${BEGIN - 1}, 'early')`);
  expect(await sql(second, 'select count(*) from d.t')).toEqual([[ROWS + 1]]);
  expect(hasVnode(second)).toBe(true);
  expect(await finish()).toBe(ROWS);
  await until(() => !hasVnode(second));
});

test('a dropped dnode stays until the query has its rows', async () => {
  const { first, second } = await open();
  const finish = await beginQuery(second);
  await sql(first, 'drop dnode 2');
  await until(async () => (await moveWait(first)) === WAITING);
  expect(await finish()).toBe(ROWS);
  await until(() => !second.isRunning);
});

test('after splitGrace the query fails, and the error names the move', async () => {
  const { first, second } = await open({ splitGrace: 1 });
  const finish = await beginQuery(second);
  await sql(first, `alter dnode 2 balance "vnode:${VGROUP}-dnode:1"`);
  await until(() => !hasVnode(second));
  await expect(finish()).rejects.toMatchObject({
    code: ErrorCode.VND_IS_DROPPING,
    detail: expect.stringContaining('moved to another dnode'),
  });
});
