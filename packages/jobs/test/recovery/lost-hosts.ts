/** The faults of the restore oracle that need a second dnode. */
import { prepareTakeOver, scheduleTakeOver } from '@tdnode/dnode';
import { copyFiles, putVnodeBack } from '@tdnode/testcluster';
import { until, endPoint, refusal, sql } from '@tdnode/testkit';
import { expect } from 'vitest';
import { restart, write, type World } from './events.ts';
import { rowsOf } from './history.ts';
import { storedRows } from './site.ts';

/** Runs the events with these names. */
type Play = (...names: string[]) => Promise<void>;

/** Restores all that a backup and its archive have, compares the rows, and returns the result. */
async function expectLatest({ site }: World, rows: readonly string[], from = ''): Promise<string> {
  const result = await site.job(`restore database power as probe ${from} until 'latest'`);
  expect(await storedRows(site.main, 'probe')).toEqual(rows);
  await sql(site.main, 'drop database probe');
  return result;
}

/** Two of three vgroups die with their host. One is restored in place, the other after its drop. */
export async function loseHost(world: World, play: Play): Promise<void> {
  const { site, history, subscriber } = world;
  const { main, cluster } = site;
  const vgroups = () => sql(main, 'show power.vgroups');
  while (history.live.length < 4) await play('insert');
  await sql(main, 'create tsma sums on power.m function(sum(v)) interval(1m)');
  while ((await vgroups()).length < 3) await play('split');
  const host = await cluster.join();
  const [keptId, ...lostIds] = (await vgroups()).map(([vgId]) => Number(vgId));
  for (const vgId of lostIds) await sql(main, `alter dnode 1 balance "vnode:${vgId}-dnode:2"`);
  await until(async () => (await cluster.stateOf(main))?.vnodes === 2);
  await play('backup', 'update', 'delete');
  for (const table of history.live) await write(world, table, 2);
  await expectLatest(world, rowsOf(history.tables));
  const places = new Map((await sql(main, 'show power.tables')).map((row) => [row[0], row[6]]));
  const tableIn = (vgId?: number) => history.live.find(({ name }) => places.get(name) === vgId)!;
  const [inPlace, dropped] = lostIds;
  expect(await refusal(main, `restore vgroup ${inPlace}`)).toContain('which is online');

  await host.kill();
  await until(async () => (await cluster.stateOf(host))?.status === 'offline');
  await write(world, tableIn(keptId), 3);
  const rows = rowsOf(history.tables);
  const outage = site.clock.now();
  expect(await expectLatest(world, rows)).toContain(`the archive of vgroup ${inPlace} ends`);
  expect(await refusal(main, `restore database power as probe until ${outage}`)).toContain(
    'reaches only',
  );
  expect(await refusal(main, 'backup database power')).toContain('restore vgroup');
  expect(await site.job(`restore vgroup ${inPlace}`)).toContain(`vgroup ${dropped} is unavailable`);
  expect(await refusal(main, `restore vgroup ${inPlace}`)).toContain('replaced it already');

  const { name } = tableIn(dropped);
  await sql(main, `drop vgroup ${dropped}`);
  await site.backUp();
  expect(await refusal(main, `restore table power.${name}`)).toContain('an earlier backup has it');
  expect(await expectLatest(world, await storedRows(main, 'power'))).toContain(
    `dropped vgroup ${dropped}`,
  );
  await sql(main, `create table power.${name} using power.m tags (1)`);
  expect(await refusal(main, `restore vgroup ${dropped}`)).toContain(`again in power (${name})`);
  await sql(main, `drop table power.${name}`);
  await site.job(`restore vgroup ${dropped}`);
  expect(await storedRows(main, 'power')).toEqual(rows);
  // The subscriber had not read the last rows of the lost vgroups.
  subscriber.mayBeRefused = true;
  for (const table of history.live) await write(world, table, 1);
  await play('readers');
  const sum = history.live.flatMap((table) => table.rows).reduce((a, b) => a + b);
  await until(async () =>
    expect(await sql(main, 'select sum(s1) from power.`$tsma$sums`')).toEqual([[sum]]),
  );
}

/** A replica that lacks the last archived rows takes over. */
export async function takeOver(world: World, play: Play): Promise<void> {
  const { site, history } = world;
  const { main, cluster } = site;
  const host = await cluster.join();
  await sql(main, 'alter database power replica 2');
  await sql(main, 'alter database power quorum 2');
  await play('insert', 'backup');
  const [[vgId]] = (await sql(main, 'show power.vgroups')) as [[number]];
  await sql(main, 'alter database power quorum 1');
  let lagging = main.fs;
  await restart(world, () => void (lagging = copyFiles(main.fs)));
  const before = { time: site.clock.now(), tables: structuredClone(history.tables) };
  await write(world, history.live[0]!, 10);
  const archived = rowsOf(history.tables);
  await expectLatest(world, archived);

  await host.kill();
  await restart(world, () => {
    putVnodeBack(main.fs, lagging, vgId);
    const plan = prepareTakeOver(main.fs, '/data', [], endPoint(host));
    expect(plan.taken).toContainEqual(expect.objectContaining({ vgId }));
    scheduleTakeOver(main.fs, plan);
  });
  await sql(main, 'alter database power replica 1');
  history.tables = before.tables;
  history.rewound(before.time);
  await write(world, history.live[0]!, 25);
  await play('backup', 'backup');
  const result = await expectLatest(world, rowsOf(history.tables));
  expect(result).toContain('lacks what a takeover');
  await expectLatest(world, archived, /from '[\w-]+'/u.exec(result)![0]);
}
