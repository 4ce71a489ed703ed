/** The statements on sources and pipes, on a server whose clock stands still, so that it runs neither. */
import { DirectServer, openWithTables, Cable } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test, afterAll } from 'vitest';

/** Nothing answers there. */
const nowhere = await Cable.open();
afterAll(() => nowhere.close());
const REMOTES = {
  mqttBroker: ['hall', 'yard'].map((name) => `${name} mqtt://127.0.0.1:${nowhere.port}`),
  pipeTarget: `centre http://127.0.0.1:${nowhere.port} token=unused`,
};
const SOURCE = "create source s from hall topic 'a/{b}' into m";
const PIPE = 'create pipe p from stable m to centre';

async function start(settings = {}) {
  const clock = new ManualClock();
  const opened = await openWithTables(clock, '', { ...REMOTES, ...settings });
  let { server } = opened;
  onTestFinished(() => server.close());
  const sql = (text: string, user?: string) => server.sql(text, user);
  return {
    sql,
    clock,
    mnode: () => server.environment.mnode,
    run: async (...texts: string[]) => {
      for (const text of texts) await sql(text);
    },
    refusal: (text: string, user?: string) =>
      sql(text, user).then(
        () => 'accepted',
        (error) => `${error.message}: ${error.detail}`,
      ),
    listed: async (user?: string) =>
      [...(await sql('show sources', user)), ...(await sql('show pipes', user))].map((row) =>
        row.slice(0, 3).join(' '),
      ),
    restart: async () => {
      await server.close();
      server = await DirectServer.open(opened.fs, clock, REMOTES);
    },
  };
}

test('they are created, paused, resumed and dropped, and survive a restart', async () => {
  const { sql, run, refusal, listed, restart } = await start();
  await run(
    SOURCE,
    PIPE,
    'create pipe s from database d to centre',
    'pause pipe s',
    'pause pipe s',
  );
  await run('create pipe if not exists s from stable m to centre');
  await restart();
  expect(await listed()).toEqual(['s d waiting', 'p d waiting', 's d paused']);
  expect(await refusal(SOURCE)).toContain('source already exists');
  expect(
    await sql('select name, lag_ms, rows, last_error_time from information_schema.ins_pipes'),
  ).toEqual([
    ['p', 0, 0, null],
    ['s', null, 0, null],
  ]);
  expect(await sql('select messages, sql from information_schema.ins_sources')).toEqual([
    [0, SOURCE],
  ]);
  await run('resume pipe s', 'drop source s', 'drop source if exists s', 'drop pipe p');
  expect(await listed()).toEqual(['s d waiting']);
  for (const verb of ['pause', 'resume', 'drop'])
    expect(await refusal(`${verb} source s`)).toContain('there is no source s');
});

test('create names what is wrong', async () => {
  const { refusal, listed } = await start();
  for (const [text, reason] of [
    [SOURCE.replace('hall', 'roof'), 'no mqttBroker roof; it has hall, yard'],
    [SOURCE.replace('hall', "'mqtt://u:p@h'"), 'no mqttBroker of that name'],
    [SOURCE.replace('into m', 'into e.m'), 'there is no database e'],
    ['create pipe p from database d to hall', 'no pipeTarget hall; it has centre'],
    ['create pipe p from database e to centre', 'there is no database e'],
    ['create pipe p from stable n to centre', 'there is no table d.n'],
    ['create pipe p from stable a to centre', 'not a supertable'],
    ["create pipe p from database d to centre tag v 'x'", 'd.m already has a tag or column v'],
    [`${PIPE} tag G 'x'`, 'd.m already has a tag or column g'],
    [`${PIPE} tag 'a b' 'x'`, 'invalid tag name'],
    [`${PIPE} tag \`tbname\` 'x'`, 'invalid tag name'],
    [`${PIPE} tag ${'n'.repeat(65)} 'x'`, 'invalid tag name'],
    [`${PIPE} tag plant ''`, 'has 0 bytes'],
    [`${PIPE} tag plant '${'北'.repeat(22)}'`, 'has 66 bytes'],
    [`${PIPE} tag plant 'a\tb'`, 'invalid prefix'],
    [`${PIPE} prefix '${'x'.repeat(192)}'`, 'invalid prefix'],
    [`${PIPE} rate 0`, 'invalid rate'],
    [`${PIPE} rate -1`, 'invalid rate'],
  ] as const)
    expect(await refusal(text), text).toContain(reason);
  expect(await listed()).toEqual([]);
});

test('alter source replaces clauses, and keeps the session', async () => {
  const { sql, run, refusal, restart } = await start();
  const shown = async () =>
    (await sql('select sql, client_id from information_schema.ins_sources'))[0];
  await run(
    `${SOURCE} rows p client 'c'`,
    'alter source s qos 0 keep rejected 2048 kb',
    'pause source s',
  );
  expect(await shown()).toEqual([`${SOURCE} rows p qos 0 client 'c' keep rejected 2 mb`, 'c']);
  for (const [rest, reason] of [
    ['', 'a clause of create source'],
    ['format line', 'which rows needs'],
    ['into e.m', 'its database d'],
    ["from yard topic 'a' into m", 'its broker hall'],
    ["client 'e'", 'its client id c'],
    ['keep rejected 5', 'kb, mb or gb'],
    ['replay rejected', 'is paused'],
  ] as const)
    expect(await refusal(`alter source s ${rest}`), rest).toContain(reason);
  await run(
    SOURCE.replace('create', 'alter'),
    `restore statement client 'c' as ${SOURCE.replace(' s ', ' t ')}`,
  );
  await restart();
  expect(await shown()).toEqual([SOURCE, 'c']);
  expect(await refusal('resume source t')).toContain('source s has the client id c');
  await run("alter source t client 'e'", 'resume source t');
});

test('their number is bounded', async () => {
  const { run, refusal } = await start();
  for (let i = 0; i < 256; i++) await run(`create pipe p${i} from database d to centre`);
  expect(await refusal(SOURCE)).toContain('256 sources and pipes');
});

test('only superusers change them, and only readers of the database see them', async () => {
  const { sql, run, refusal, listed } = await start();
  await run("create user ann pass 'x'", PIPE);
  for (const text of [
    SOURCE,
    `restore statement as ${SOURCE}`,
    'alter source s qos 0',
    'pause pipe p',
    'resume pipe p',
    'drop pipe if exists q',
  ])
    expect(await refusal(text, 'ann'), text).toContain('user ann does not have');
  expect(await refusal(`restore statement owner ann as ${SOURCE}`)).toContain(
    'user ann does not have',
  );
  expect(await listed('ann')).toEqual(['p d waiting']);
  await run('revoke all on *.* from ann', 'grant write on d.* to ann');
  expect([await listed('ann'), await sql('show statements', 'ann')]).toEqual([[], []]);
});

test('they block no schema change', async () => {
  const { sql, run } = await start();
  await run(SOURCE, PIPE, 'alter stable m drop column v', 'alter stable m change tag g h');
  await run('alter stable m rename column f e', 'drop stable m');
  expect((await sql('show statements')).map((row) => [row[0], ...row.slice(-2)])).toEqual([
    ['source', '', SOURCE],
    ['pipe', 'd.m', PIPE],
  ]);
});

test('they come back with their database, unless it is renamed or their name is taken', async () => {
  const { run, listed } = await start();
  // This server cannot reopen vnodes, so the database must have none.
  await run('drop database d', 'purge database d', 'create database d');
  await run(SOURCE, 'create pipe p from database d to centre', 'pause source s', 'drop database d');
  expect(await listed()).toEqual([]);
  await run('undrop database d');
  expect(await listed()).toEqual(['s d paused', 'p d waiting']);
  await run(
    'drop database d',
    'create database e',
    'create pipe p from database e to centre',
    'undrop database d',
  );
  expect(await listed()).toEqual(['s d paused', 'p e waiting']);
  await run('drop database d', 'undrop database d as f');
  expect(await listed()).toEqual(['p e waiting']);
});

test('a restored one is paused, and needs its line in taos.cfg only to resume', async () => {
  const { run, refusal, listed } = await start();
  await run('restore statement as create pipe p from stable gone to elsewhere');
  expect(await refusal('resume pipe p')).toContain('no pipeTarget elsewhere');
  expect(await listed()).toEqual(['p d paused']);
});

test('deletes and drops wait for their pipes through a restart, even if their coordinator dies', async () => {
  const { run, restart, mnode, clock } = await start();
  await run(
    PIPE,
    'create pipe all_rows from database d to centre with deletes',
    'create pipe only_m from stable m to centre with deletes',
  );
  await run('create table n (ts timestamp, v int)', 'delete from n where ts < 5', 'drop table n');
  const [{ uid }] = await mnode().tables('d', ['m']);
  const deletion = { db: 'd', schemaUid: uid, tables: undefined, from: 1, to: 2, copiedFrom: 0 };
  await mnode().feed.recordDelete({ deletion, ended: [] });
  await restart();
  const due = () =>
    Promise.all(
      ['p', 'all_rows', 'only_m'].map(async (name) =>
        (await mnode().feed.outflow({ name })).removals.map(
          ({ schemaName, part }) => `${schemaName} ${part.kind}`,
        ),
      ),
    );
  expect(await due()).toEqual([[], ['n rows', 'n tables'], []]);
  clock.advance(30_000);
  expect(await due()).toEqual([[], ['n rows', 'n tables', 'm rows'], ['m rows']]);
});
