/** Pipes whose link is cut or slow, or whose target loses a dnode. */
import { startCluster, startDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { METERS, T, filler, range, rows } from './meters.ts';
import { SMALL_VGROUPS, startPair } from './pair.ts';
import { fails, has, pipeToken, run, targets, untilPipe } from './pipe-harness.ts';

test('a pipe sends only what is missing after an outage that outlasts the feed', async () => {
  const { plant, token, cable, databases, same, verdicts } = await startPair({
    settings: SMALL_VGROUPS,
    walSegmentBytes: 1 << 20,
  });
  await databases('gap', 'update 1 wal_retention_size 1');
  const noise = (i: number) => Math.imul(i * i + 1, 0x9e3779b1) >> 1;
  for (const part of range(20))
    await run(
      plant,
      'gap',
      rows(part < 18 ? 'large' : `d${part}`, range(20_000, -40_000 * (part + 1), 2), noise),
    );
  await sql(plant, 'create pipe gap from stable gap.m to weak with deletes');
  await untilPipe(plant, 'gap', { status: 'running', rows: 400_000 });
  const whole = cable.bytes;
  cable.cut();
  await fails(plant, 'gap', 'target weak cannot be reached');
  await run(
    plant,
    'gap',
    rows('large', [...range(3990), -100_001, -500_001], noise),
    rows('d18', [-760_000], () => 7),
    rows('d19', range(8)),
    'alter table d18 set tag site = 99',
    `delete from d19 where ts = ${T - 800_000_000}`,
  );
  const [[vgId]] = await sql(plant, 'show gap.vgroups');
  const segments = () => plant.fs.list(`/data/vnode/vnode${Number(vgId)}/wal`);
  const unsent = segments();
  await run(plant, 'gap', ...filler(5), 'flush database gap');
  await until(() => expect(segments().filter((name) => unsent.includes(name))).toEqual([]));
  cable.restore();
  await untilPipe(plant, 'gap', {
    status: 'running',
    lag_ms: 0,
    rows: 404_001,
    last_error: expect.stringContaining('all tables are compared'),
  });
  await same('select tbname, site, count(*), sum(v), last(ts) from gap.m partition by tbname', 3);
  expect(cable.bytes - whole).toBeLessThan(whole / 20);
  expect(await verdicts('gap')).toEqual({ m: 'equal' });
  expect(plant.log.text).not.toContain(token.slice(0, -4));
});

test('a pipe keeps to its rate', async () => {
  const { plant, clock, databases } = await startPair({ settings: SMALL_VGROUPS });
  await databases('slow');
  await run(
    plant,
    'slow',
    rows('a', range(30_000), (i) => Math.imul(i * i + 1, 0x9e3779b1) >> 1),
  );
  const began = clock.monotonic();
  await sql(plant, 'create pipe slow from database slow to centre rate 16');
  const { bytes } = await untilPipe(plant, 'slow', { rows: 30_000, status: 'running' });
  expect(bytes).toBeGreaterThan(100_000);
  expect(bytes).toBeLessThan(16 * 1024 * ((clock.monotonic() - began) / 1000 + 2));
});

test('a target with quorum 1 loses no copied row with its leader, and the pipe finds another dnode', async () => {
  const { dnodes, first, clock } = await startCluster({ dnodes: 3, settings: { numOfMnodes: 3 } });
  await until(
    async () =>
      (await sql(first, 'show mnodes')).filter(([, , role]) => role === 'slave').length === 2,
  );
  const source = await startDnode(
    targets(`centre ${dnodes.map(({ rest }) => rest).join()} token=${await pipeToken(first)}`),
    clock,
  );
  await sql(first, 'create database d replica 3 quorum 1');
  await sql(source, 'create database d');
  await run(
    source,
    'd',
    `create table m ${METERS}`,
    rows('a', [0]),
    'create pipe p from database d to centre',
  );
  await has(first, 'select count(*) from d.m', [[1]]);
  for (const [round, dnode] of dnodes.entries()) {
    for (const i of range(20)) {
      await run(source, 'd', rows('a', range(100, 1 + (round * 20 + i) * 100)));
      if (i === 10) await dnode.kill();
    }
    await has(dnodes[(round + 1) % 3], 'select count(*) from d.m', [[2001 + round * 2000]]);
    await dnode.start();
  }
});
