/** Six dnodes in three zones lose a zone, and then two hosts in turn, while a client writes. */
import { startCluster, type LocalDnode } from '@tdnode/testcluster';
import { pause, until, sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const BEGIN = 1_700_000_000_000;
const TABLES = 8;
const COLUMN = { leaders: 4, repair: 6, safeToStop: 7 };

/** Returns no rows while the statement fails, as it does during an election. */
async function rowsOf(dnode: LocalDnode, text: string): Promise<readonly (readonly unknown[])[]> {
  return (await dnode.sql(text)).data ?? [];
}

/** Starts to write to each table in turn. Returns the check that writes succeed, and that none is lost. */
function startWriter(dnode: LocalDnode): () => Promise<void> {
  let acknowledged = 0;
  const stop = new AbortController();
  const write = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      const i = acknowledged;
      const { status } = await dnode.sql(
        `insert into d.t${i % TABLES} values (${BEGIN + i}, ${i})`,
      );
      if (status !== 'error') acknowledged++;
      await pause(10);
    }
  };
  const writing = write();
  onTestFinished(() => {
    stop.abort();
    return writing;
  });
  return async () => {
    const count = acknowledged + TABLES + 1;
    await until(() => acknowledged >= count);
    await until(async () =>
      expect(await rowsOf(dnode, `select count(*) from d.s where v < ${count}`)).toEqual([[count]]),
    );
  };
}

test('no acknowledged row is lost with a zone, or with a second host after a repair', async () => {
  const vgroups = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 2 };
  const cluster = await startCluster({
    dnodes: 0,
    settings: { ...vgroups, balance: 0, repairDelay: 5 },
  });
  const host = (id: number): LocalDnode => cluster.dnodes[id - 1]!;
  // The data and the mnodes begin in two zones, so they have to move.
  for (const zone of ['a', 'A', 'b', 'b']) await cluster.join({ zone });
  await sql(host(1), 'create database d replica 3 quorum 2');
  await sql(host(1), 'create table d.s (ts timestamp, v int) tags (g int)');
  for (let i = 0; i < TABLES; i++) await sql(host(1), `create table d.t${i} using d.s tags (${i})`);
  for (const zone of ['c', 'c']) await cluster.join({ zone });
  const client = host(6);
  const expectServed = startWriter(client);
  const column = async (text: string, at: number): Promise<unknown[]> =>
    (await rowsOf(client, text)).map((row) => row[at]);
  const untilShown = (id: number, at: number, value: unknown): Promise<unknown> =>
    until(async () => expect(await column(`show cluster maintenance ${id}`, at)).toEqual([value]));
  const untilSpread = (): Promise<unknown> =>
    until(async () => {
      expect(await column('show cluster zones', 2)).toEqual(['yes', 'yes', 'yes']);
      expect(await column('show cluster maintenance', COLUMN.safeToStop)).toEqual(
        Array(6).fill('yes'),
      );
    });
  await untilSpread();
  await expectServed();

  const zoneA = [host(1), host(2)];
  await Promise.all(zoneA.map((dnode) => dnode.kill()));
  await expectServed();
  for (const id of [1, 2]) await untilShown(id, COLUMN.repair, 'done');
  await Promise.all(zoneA.map((dnode) => dnode.startServing()));
  await untilSpread();

  const [leader] = (await sql(client, 'show mnodes')).find(([, , role]) => role === 'master')!;
  await sql(client, `alter dnode ${Number(leader)} drain`);
  await untilShown(Number(leader), COLUMN.leaders, 0);
  await sql(client, `alter dnode ${Number(leader)} undrain`);

  // These two hosts have the majority of vgroup 2.
  const replicas = (await sql(client, 'show cluster vnodes')).filter(([vgId]) => vgId === 2);
  const [first, second] = replicas.map(([, id]) => Number(id)).sort((a, b) => a - b);
  await host(first!).kill();
  await untilShown(first!, COLUMN.repair, 'done');
  await untilSpread();
  await host(second!).kill();
  await expectServed();
});
