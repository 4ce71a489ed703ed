/** The statements on inflows, on a server in memory whose senders are played by the test. */
import { inflowKeyOf } from '@tdnode/contracts';
import { DirectServer, openWithTables } from '@tdnode/testcluster';
import { ManualClock, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const outcome = (step: Promise<unknown>) =>
  step.then(
    () => 'accepted',
    (error) => `${error.message}: ${error.detail}`,
  );

async function start(settings = {}) {
  const clock = new ManualClock();
  const opened = await openWithTables(clock, '', settings);
  let { server } = opened;
  onTestFinished(() => server.close());
  const feed = () => server.environment.mnode.feed;
  const sender = (id: number, prefix: string, pipe = 'up', db = 'd') => {
    const key = inflowKeyOf({ id, pipe, prefix });
    const scope = { db, prefix, tag: undefined };
    return {
      admit: (change?: string, token?: string) =>
        feed().admitRequest({
          scope,
          key,
          user: 'root',
          token,
          host: '::1',
          isRunning: true,
          change,
        }),
      save: async (report = {}, claimed = prefix) => {
        const { run, progress } = await feed().openInflow({ db: 'd', key, resets: false });
        const origins = [
          {
            path: [id],
            pipeCreated: 1,
            withDeletes: false,
            prefix: claimed,
            supertable: undefined,
            isLive: true,
          },
        ];
        return feed().saveInflow({ db: 'd', key, run, progress, origins, ...report });
      },
    };
  };
  return {
    clock,
    feed,
    sender,
    sql: (text: string, user?: string) => server.sql(text, user),
    shown: async (columns: string) =>
      (await server.sql(`select ${columns} from information_schema.ins_inflows`)).flat(),
    restart: async () => {
      await server.close();
      server = await DirectServer.open(opened.fs, clock, settings);
    },
  };
}

test('the status follows what the sender has reported, and when', async () => {
  const { clock, sender, shown } = await start();
  const north = sender(1, 'north_');
  const state = () => shown('status, lag_ms, detail');
  await north.save();
  expect(await state()).toEqual(['running', null, 'the sender reports neither lag nor problems']);
  await north.save({ lagMs: 5, problem: 'm differs' });
  expect(await state()).toEqual(['degraded', 5, 'm differs']);
  await north.save({ lagMs: 7 });
  expect(await state()).toEqual(['running', 7, '']);
  clock.advance(60_000);
  expect(await state()).toEqual(['silent', 60_007, '']);
  await north.admit();
  expect(await state()).toEqual(['degraded', 60_007, expect.stringContaining('saves no progress')]);
  await north.save({ lagMs: Infinity, problem: '北'.repeat(8000) });
  expect(await shown('status, lag_ms, user_name, address')).toEqual([
    'degraded',
    null,
    'root',
    '::1',
  ]);
});

test('a pause waits for running changes, and holds for every pipe of that source', async () => {
  const { sql, sender, shown, feed, restart } = await start();
  const [north, south] = [sender(1, 'north_'), sender(2, 'south_')];
  await north.save();
  await south.save();
  const name = String((await shown('name'))[0]);
  await north.admit('early');
  await south.admit('other');
  let hasReturned = false;
  const pausing = sql(`pause inflow ${name}`).then(() => (hasReturned = true));
  await until(async () => expect(await shown('status')).toEqual(['paused', 'running']));
  await north.save();
  expect(hasReturned).toBe(false);
  await feed().endChange({ change: 'early' });
  await pausing;

  await restart();
  for (const one of [north, sender(1, 'north_', 'again'), sender(1, '')])
    expect(await outcome(one.admit('late'))).toContain(`resume inflow ${name}`);
  await south.admit('late');
  await north.admit();
  await sql(`resume inflow ${name}`);
  await north.admit('late');
});

test('a drop frees the prefix, and only superusers control inflows', async () => {
  const { sql, sender, shown, restart } = await start();
  await sender(1, 'north_').save();
  const name = String((await shown('name'))[0]);
  expect(await outcome(sender(2, 'north_').save())).toContain('prefix in use');
  await sql("create user ann pass 'x'");
  for (const verb of ['pause', 'resume', 'drop']) {
    expect(await outcome(sql(`${verb} inflow ${name}`, 'ann'))).toContain('privilege');
    expect(await outcome(sql(`${verb} inflow north`))).toContain('there is no inflow north');
  }
  await sql('grant write on d.* to ann');
  expect(await sql('show inflows', 'ann')).toEqual([]);
  await sql(`drop inflow ${name}`);
  await sql(`drop inflow if exists ${name}`);
  await restart();
  await sender(2, 'north_').save();
  expect(await shown('prefix')).toEqual(['north_']);
  expect(await outcome(sender(2, 'north_').save({}, 'west_'))).toContain('invalid prefix');
});

test('names need no quotes, and never change', async () => {
  const { sql, sender, shown } = await start();
  for (const [id, prefix] of ['', '', '北_', "O'Hare_", '7_', 'x'.repeat(150)].entries())
    await sender(id, prefix).save();
  const names = (await shown('name')).map(String);
  expect(names).toMatchInlineSnapshot(`
    [
      "up_npyn1e",
      "up_8m7r17",
      "in_8c33hq",
      "o_hare_88juf2",
      "in_7_kc0wau",
      "xxxxxxxxxxxxxxxxxxxx_p2tlg4",
    ]
  `);
  for (const name of names) await sql(`drop inflow ${name}`);
});

test('a limited token is checked when it is created, and at each request', async () => {
  const { sql, sender, clock, restart } = await start();
  const create = (name: string, rest: string) =>
    sql(`create token ${name} from user root for inflow into ${rest}`);
  const token = String(await create('a', "d prefix 'north_' ttl 1"));
  await sender(2, 'south_').save();
  for (const [rest, expected] of [
    ['none', 'none'],
    ["d tag plant ''", 'invalid tag value'],
    ["d tag plant 'north_east'", "has the prefix 'north_'"],
    ["d prefix 's'", "has the prefix 'south_'"],
    ["d prefix 'north_'", 'accepted'],
  ])
    expect(await outcome(create('b', rest))).toContain(expected);
  await sql('alter token a enable 1');
  await restart();
  expect((await sql('show tokens'))[0][5]).toBe("into d prefix 'north_'");
  await sender(1, 'north_').admit('change', token);
  expect(await outcome(sender(2, 'south_').admit(undefined, token))).toContain(
    "not into d prefix 'south_'",
  );
  await sql('create database e');
  expect(await outcome(sender(1, 'north_', 'up', 'e').admit(undefined, token))).toContain(
    "not into e prefix 'north_'",
  );
  clock.advance(86_400_000);
  expect(await outcome(sender(1, 'north_').admit('change', token))).toContain('no longer valid');
});
