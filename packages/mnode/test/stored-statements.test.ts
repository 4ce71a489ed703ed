/** What continuous queries, topics and alert rules have in common, on a server in memory. */
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

async function start(...statements) {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock);
  onTestFinished(() => server.close());
  const run = async (...texts) => {
    for (const text of texts) await server.sql(text);
  };
  /** The detail of a statement's error, or undefined if it succeeds. */
  const refusal = (text, user = 'root') =>
    server.sql(text, user).then(
      () => undefined,
      (error) => error.detail,
    );
  await run('alter user root dialect 3', ...statements);
  return { server, clock, run, refusal };
}

const tables = (db) => [
  `create stable ${db}.p (ts timestamp, x int, y int, z int) tags (g int, h int)`,
  `create table ${db}.p1 using ${db}.p tags (1, 2)`,
  `create table ${db}.q (ts timestamp, g int, x int, w int)`,
];

const CHANGES = [
  ...['p x', 'p y', 'p z', 'q g', 'q x', 'q w'].map((one) => one.replace(' ', ' drop column ')),
  ...['p ts', 'p x', 'p y', 'q ts', 'q g', 'q w'].map(
    (one) => `${one.replace(' ', ' rename column ')} n`,
  ),
  'p drop tag g',
  'p drop tag h',
  'p change tag g n',
  'p rename tag h n',
  'p rename column z w',
];

test.each([
  'select max(x) as y from D.p where g = 1',
  'select max(x) as top_x from D.p1 having top_x > 9',
  "select count(*) from D.p where tbname <> 'z' partition by h",
  'select * from D.q where _ts > 0',
  'select a.x, w from D.p a join D.q b on a.ts = b.ts',
  'select y from D.p join D.q using (g)',
  'select y from (select * from D.p) where h > 0',
  'select z, y from (select cols(max(x), g as z, y) from D.p)',
  'select z from (select x as z from D.p)',
  'with c as (select * from D.q) select max(w) from c where x in (select y from D.p)',
  'select y from D.p a where exists (select * from D.q b where b.g = a.h)',
  'select * from D.q union all select ts, x, y, 1 from D.p',
  'select k from (select * from D.q) t (i, j, k, l)',
  'select `last(w)` from (select last(*) from D.q)',
  'select sum(x) filter (where y > 0) over (order by z) as s from D.p',
  'select count(*) from D.p1 state_window(y)',
])('a change is refused exactly if the planner would then refuse: %s', async (query) => {
  const { run, refusal } = await start('create database free', ...tables('d'), ...tables('free'));
  await run(`create alert rule every 1m as ${query.replaceAll('D.', '')}`);
  for (const change of CHANGES) {
    await run(`alter table free.${change}`);
    const breaks = (await refusal(query.replaceAll('D.', 'free.'))) !== undefined;
    expect(await refusal(`alter table ${change}`), change).toEqual(
      breaks ? expect.stringContaining('(drop alert rule)') : undefined,
    );
    for (const db of ['d', 'free'])
      await run(`drop stable ${db}.p`, `drop table ${db}.q`, ...tables(db));
  }
});

test.each([
  ['topic t as stable p where g = 1', 'p drop tag g', 'p drop column x', 'topic t reads g of d.p'],
  ['topic t as select ts, x from p1', 'p rename column x n', 'q drop column x', '(drop topic t)'],
  [
    'alert a every 1m as no data from p where h = 1 for 1m',
    'p change tag h n',
    'p drop tag g',
    'alert a reads h',
  ],
  [
    'alert a every 1m as select * from q order by 3',
    'q drop column g',
    'q rename column g n',
    'reads g',
  ],
  [
    'alert a every 1m as select max(x) as n from q having n > 0',
    'q rename column w n',
    'q drop column w',
    'uses the name n',
  ],
  [
    'table r as select sum(x) i, sum(y) j from p interval(1m)',
    'r drop column j',
    'p drop column z',
    'writes j of d.r (kill stream',
  ],
  [
    'stream s into r as select last(*) from q interval(1m)',
    'q rename column w n',
    'q drop column w',
    '(drop stream s)',
  ],
  [
    'table r as select sum(x) n from p partition by tbname interval(1m)',
    'p rename tag g n',
    'p rename tag g k',
    'has a result named n',
  ],
])('create %s: refuses %s, and allows %s', async (create, harmful, harmless, reason) => {
  const { run, refusal } = await start(...tables('d'), `create ${create}`);
  const detail = await refusal(`alter table ${harmful}`);
  expect(detail).toContain(reason);
  const remedy = /\(((?:drop|kill) \w+ [\w:]+)\)/.exec(detail)[1];
  await run(remedy, `alter table ${harmful}`);
  const other = await start(...tables('d'), `create ${create}`);
  expect(await other.refusal(`alter table ${harmless}`)).toBeUndefined();
});

test('a tag is protected through the rollups that copy it', async () => {
  const { refusal } = await start(
    ...tables('d'),
    'create table r as select sum(x) as x from p partition by tbname interval(1m)',
    'create table r2 as select sum(x) as x from r partition by tbname interval(1h)',
    'create topic t as stable r2 where h = 2',
  );
  expect(await refusal('alter table p drop tag h')).toContain('topic t reads h of d.r2');
  expect(await refusal('alter table p drop tag g')).toBeUndefined();
});

test('a rename may repair a rule, and a topic needs nothing of a new table', async () => {
  const { server, refusal } = await start(
    ...tables('d'),
    'create alert a every 1m as select max(w) as w from q',
    'create topic t as select x from q',
    'drop table q',
    'create table q (ts timestamp, x int, typo int)',
  );
  expect(await refusal('alter table q rename column typo w')).toBeUndefined();
  expect(await refusal('alter table q drop column x')).toBeUndefined();
  const missing = (await server.sql('show statements')).map((row) => [row[0], row[10]]);
  expect(missing).toEqual([
    ['topic', 'd.q'],
    ['alert', ''],
  ]);
});

test('only a superuser restores for another owner, and others see only what they may read', async () => {
  const { server, clock, run, refusal } = await start(
    ...tables('d'),
    'create database hr',
    "create user eve pass 'x'",
    'grant all on d.* to eve',
  );
  const stream = 'create table hr.r as select sum(x) as n from p interval(1m)';
  const topic = 'create topic t as select y from p';
  await run(`restore statement owner eve created 5 as ${stream}`);
  expect(await refusal(`restore statement owner root as ${topic}`, 'eve')).toContain('privilege');
  expect(await refusal(`restore statement owner bob as ${topic}`)).toBe('there is no user bob');
  expect(await refusal('restore statement as create database x')).toContain('topic, alert');
  await server.sql(`restore statement owner eve as ${topic}`, 'eve');
  const rows = [
    ['topic', 't', 'd', 'eve', 1, 'd', 'UTC', 2, clock.now(), 'd.p.y', '', topic],
    ['stream', 'hr.r', 'hr', 'eve', 0, 'd', 'UTC', 3, 5, 'd.p.x, hr.r.n', '', stream],
  ];
  expect(await server.sql('show statements')).toEqual(rows);
  expect(await server.sql('show statements', 'eve')).toEqual(rows.slice(0, 1));
  expect(await refusal('alter table p drop column x', 'eve')).toMatch(
    /^a statement of user eve in another database/,
  );
});

test('a text of more than 16,384 bytes is refused', async () => {
  const { run } = await start(...tables('d'));
  const padded = (head, tail, bytes) => head.padEnd(bytes - tail.length) + tail;
  const stream = (bytes) =>
    `create stream s into r as ${padded('select sum(x)', 'from q interval(1d)', bytes)}`;
  const topic = (bytes) => padded('create topic t as select x', 'from q', bytes);
  const alert = (bytes) => padded('create alert a every 1m as select max(x)', 'from q', bytes);
  for (const text of [stream(16_385), topic(16_385), alert(16_385)])
    await expect(run(text)).rejects.toMatchObject({ detail: 'the limit is 16384 bytes' });
  await run(stream(16_384), topic(16_384), alert(16_384));
});

test('stored statements run with arguments that a new one may not have', async () => {
  const { server, run, refusal } = await start(...tables('d'));
  const rows = "from q where to_char(ts, 'IW') = 'IW' and date('soon') is null";
  for (const create of [
    `create stream s into r as select sum(x) as total ${rows} interval(1m)`,
    `create topic t as select x ${rows}`,
    `create alert a every 1m as select max(x) ${rows}`,
  ]) {
    expect(await refusal(create)).toContain('there is no pattern IW');
    await run(`restore statement as ${create}`);
  }
  await run('insert into q (ts, x) values (now, 7)');
  for (let minute = 0; minute < 3; minute++) await server.advance(60_000);
  expect(await server.sql('select total from r')).toEqual([[7]]);
});

test.each([
  ['view own.v as select x, (select max(w) from d.q) from d.p', 'drop user eve'],
  ['view own.v as select x, (select max(w) from d.q) from d.p', 'revoke read on d.* from eve'],
  ['alert a every 1m as select max(x) from d.p', 'revoke read on d.* from eve'],
  [
    'table own.r as select sum(x) n from d.p partition by tbname interval(1m)',
    'revoke read on d.* from eve',
  ],
])('%s blocks nothing after %s', async (create, end) => {
  const { run, refusal } = await start(
    ...tables('d'),
    'create database own',
    "create user eve pass 'x'",
    'grant all on own.* to eve',
    'grant read on d.* to eve',
    `restore statement owner eve as create ${create}`,
  );
  const changes = [
    'alter table p drop column x',
    `alter table ${create.startsWith('view') ? 'q' : 'p'} rename to n`,
  ];
  for (const change of changes) expect(await refusal(change), change).toBeDefined();
  await run(end);
  for (const change of ['alter table p modify column x double', ...changes])
    expect(await refusal(change), change).toBeUndefined();
});

test("a former reader's view still blocks for those who can read it", async () => {
  const { refusal } = await start(
    ...tables('d'),
    'create database own',
    "create user eve pass 'x'",
    'grant all on own.* to eve',
    'restore statement owner eve as create view own.v as select x from d.p',
    'restore statement owner eve as create view d.shared as select y from d.p',
    'create view mine as select count(*) from own.v',
  );
  expect(await refusal('alter table p drop column x')).toMatch(/^view d.mine reads x [^;]*$/);
  expect(await refusal('alter table p drop column y')).toMatch(/^view d.shared reads y/);
});
