/** The clauses of `create stream`: the tables that they give, when results appear, and what is refused. */
import { openWithTables, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const HOUR = 3_600_000;

interface Site {
  readonly server: DirectServer;
  /** Runs statements, and lets their results be written. */
  readonly apply: (...statements: string[]) => Promise<void>;
  /** The rows of a select as sorted lines, in which `#n` is the time `n` seconds after two hours ago. */
  readonly lines: (select: string) => Promise<string[]>;
}

/** `m` with the tables `a` and `b`. In statements, `#n` is a time as in `lines`. */
async function open(settings: Record<string, number> = {}): Promise<Site> {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, '', { sqlDialect: 3.3, ...settings });
  onTestFinished(() => server.close());
  const base = Math.floor(clock.now() / HOUR) * HOUR - 2 * HOUR;
  const timed = (text: string): string =>
    text.replaceAll(/#(\d+)/g, (_, seconds) => String(base + 1000 * Number(seconds)));
  const cellOf = (value: unknown): string => {
    const seconds = (Number(value) - base) / 1000;
    return Math.abs(seconds) < (10 * HOUR) / 1000
      ? `#${seconds}`
      : String(value).replace(/[\da-f]{16}$/, 'HASH');
  };
  return {
    server,
    async apply(...statements) {
      for (const text of statements) await server.sql(timed(text));
      for (let i = 0; i < 3; i++) await server.advance(10_000);
    },
    lines: async (select) =>
      (await server.sql(select)).map((row) => row.map(cellOf).join(' ')).toSorted(),
  };
}

async function fields(server: DirectServer, table: string): Promise<string> {
  const rows = await server.sql(`describe ${table}`);
  return rows.map(([name, , , note]) => (note === 'TAG' ? `[${String(name)}]` : name)).join(' ');
}

const ROWS = 'insert into a (ts, v) values (#0, 1) (#1, 1) (#2, 2) b (ts, v) values (#0, 5)';

test.each([
  [3.3, 'as select _wstart, max(v) from m interval(1m)', '_wstart max(v)'],
  [3.3, 'as select avg(v), g from m partition by tbname interval(1m)', '_wstart avg(v) [g]'],
  [3, 'as select _wstart, avg(v) from m partition by tbname interval(1m)', 'ts avg_v_ [g]'],
  [3, 'as select avg(v) from m partition by g interval(1m)', 'ts avg_v_ [g]'],
  [2, 'as select avg(v) from m partition by g k interval(1m)', 'ts avg_v_ [k]'],
  [2, 'as select count(*) from m partition by tbname session(ts, 1s)', 'ts count___ [g]'],
  [
    3.3,
    'as select _wend, _wstart, v from a partition by tbname state_window(v)',
    'ts _wend _wstart v [group_id]',
  ],
  [
    3.3,
    'as select tbname as dev, last(v) from m partition by tbname interval(1m)',
    '_wstart dev last(v) [g]',
  ],
  [
    3.3,
    '(lo, hi) as select min(v), max(v) from m partition by g + 1 interval(1m)',
    '_wstart lo hi [group_id]',
  ],
  [
    3.3,
    '(t, g) as select _wstart, g + count(*) from m partition by g interval(1m)',
    't g [group_id]',
  ],
  [3.3, 'as select last_row(v) from m partition by tbname interval(1m)', '_wstart last_row(v) [g]'],
  [3, 'as select last_row(v), count(*) from m interval(1m)', 'ts last_row_v_ count___'],
  [3.3, 'tags (k int) as select count(*) from m interval(1m)', '_wstart count(*) [k]'],
])('in dialect %s, into r %s has the fields %s', async (sqlDialect, clauses, wanted) => {
  const { server, apply, lines } = await open({ sqlDialect });
  await apply(`create stream s into r ${clauses}`, ROWS);
  expect(await fields(server, 'r')).toBe(wanted);
  expect(await lines('select * from r')).not.toEqual([]);
});

test.each([
  ["concat('h_', tbname)", 'tbname', ['h_a', 'h_b']],
  ["concat(t, '-X')", 'tbname t, g', ['a-X', 'b-X']],
  ["concat('g', cast(k as varchar(4)))", 'g as k', ['g1', 'g2']],
  ["concat('x.', tbname)", 'tbname', ['x_a_r_HASH', 'x_b_r_HASH']],
  ["'same'", 'tbname', ['same_r_HASH', 'same_r_HASH']],
  ["'same'", 'g', ['same_r_HASH', 'same_r_HASH']],
  ["'only'", '', ['only']],
])('subtable(%s) by %s names its tables %s', async (name, keys, wanted) => {
  const { apply, lines } = await open();
  const partition = keys === '' ? '' : `partition by ${keys}`;
  await apply(
    `create stream s into r subtable(${name}) as select sum(v) from m ${partition} interval(1m)`,
    ROWS,
  );
  expect(await lines('select tbname from r')).toEqual(wanted);
});

test('a table keeps its name and its results when its tags change', async () => {
  const { apply, lines } = await open();
  await apply(
    `create stream s trigger at_once into r tags (site varchar(2)) subtable(site)
      as select count(*) from m partition by tbname, concat(cast(g as varchar(4)), 'xy') site state_window(v)`,
    ROWS,
  );
  await apply(
    'alter table a set tag g = 7',
    'alter table b set tag g = 8',
    'insert into a (ts, v) values (#3, 2)',
  );
  expect(await lines('select tbname, * from r')).toEqual([
    '1xy_r_HASH #0 2 7xy',
    '1xy_r_HASH #2 2 7xy',
    '2xy_r_HASH #0 1 8xy',
  ]);
});

test('after set tag, recalculate moves intervals to the new partition', async () => {
  const { apply, lines } = await open();
  await apply('create stream s into r as select sum(v) from m partition by g interval(1m)', ROWS);
  await apply('alter table b set tag g = 1');
  expect(await lines('select * from r')).toEqual(['#0 4 1', '#0 5 2']);
  await apply('recalculate stream s from #0');
  expect(await lines('select * from r')).toEqual(['#0 9 1']);
});

test('an existing supertable takes converted results in the listed columns, and keeps its other rows', async () => {
  const { server, apply, lines } = await open();
  const select = 'select _wstart, count(*), avg(v) from m partition by g k interval(1m)';
  await apply(
    'create stable r (ts timestamp, mean float, note int, n int) tags (other int, k nchar(4))',
    "insert into mine using r tags (1, '1') values (#0, 0, 0, 0)",
    'create stable q (t timestamp, x smallint, y int) tags (group_id bigint unsigned)',
    ROWS,
    `create stream s fill_history 1 into r (ts, n, mean) tags (k) as ${select}`,
    `create stream u fill_history 1 into q as ${select}`,
  );
  await apply('insert into a (ts, v) values (#3, 2)');
  expect(await lines('select * from r')).toEqual([
    '#0 0 0 0 1 1',
    '#0 1.5 null 4 null 1',
    '#0 5 null 1 null 2',
  ]);
  expect(await lines('select t, x, y from q where group_id is not null')).toEqual([
    '#0 1 5',
    '#0 4 1',
  ]);
  for (const action of ['drop column mean', 'drop tag k'])
    await expect(server.sql(`alter stable r ${action}`)).rejects.toThrow('name is used');
  await server.sql('alter stable r drop column note');
});

test('show statements gives a text that creates the stream again', async () => {
  const { server, apply, lines } = await open();
  await apply(
    `create stream s ignore update 0 delete_mark 1d watermark 1s trigger max_delay 5s into r (t, n)
      tags (k varchar(9)) subtable(concat('it''s', k)) as select _wstart, count(*) from m partition by tbname k session(ts, 1s)`,
    ROWS,
  );
  const textOf = async (): Promise<unknown> =>
    (await server.sql('show statements'))[0]!.find((cell) => String(cell).startsWith('create'));
  const text = await textOf();
  await apply('drop stream s', String(text), 'insert into b (ts, v) values (#1, 1)');
  expect(await textOf()).toBe(text);
  expect(await lines('select tbname, * from r')).toEqual(["it'sa #0 3 a", "it'sb #0 2 b"]);
});

test('if not exists leaves a stream alone whose table has gained a column', async () => {
  const { server } = await open();
  for (const [name, list] of [
    ['p', ''],
    ['q', '(n)'],
  ]) {
    const create = `create stream if not exists ${name} into ${name} ${list} as select count(*) from m interval(1m)`;
    await server.sql(create);
    await server.sql(`alter table ${name} add column note int`);
    await server.sql(create);
  }
  expect(await server.sql('show streams')).toHaveLength(2);
});

test('the trigger decides when an open window is written', async () => {
  const { server, apply, lines } = await open();
  const triggers = ['at_once', 'max_delay 1m', 'window_close'];
  for (const [at, trigger] of triggers.entries())
    await server.sql(
      `create stream s${at} trigger ${trigger} into r${at} as select count(*) as n from m interval(1y)`,
    );
  await apply('create stream s3 into r3 as select count(*) as n from m session(ts, 90s)');
  expect(await lines('select stream_name, `trigger` from information_schema.ins_streams')).toEqual([
    's0 at once',
    's1 max delay',
    's2 window close',
    's3 window close',
  ]);
  const counts = async (): Promise<string[]> =>
    Promise.all([0, 1, 2, 3].map(async (at) => (await lines(`select n from r${at}`)).join()));
  await server.sql('insert into a (ts, v) values (now, 1)');
  await server.advance(1000);
  expect(await counts()).toEqual(['1', '', '', '']);
  for (let i = 0; i < 11; i++) await server.advance(5000);
  expect(await counts()).toEqual(['1', '1', '', '']);
  await apply();
  await apply();
  expect(await counts()).toEqual(['1', '1', '', '1']);
});

test('without fill_history, results begin with the window that a new row reaches or closes', async () => {
  const { apply, lines } = await open();
  await apply(
    ROWS,
    'create stream s into r as select count(*) from m partition by tbname state_window(v)',
  );
  expect(await lines('select * from r')).toEqual([]);
  await apply('insert into a (ts, v) values (#3, 3)');
  await apply('insert into a (ts, v) values (#4, 3) (#5, 4)');
  expect(await lines('select * from r')).toEqual(['#2 1 1', '#3 2 1']);
});

test('sessions outlast their deleted and dropped rows, until they are recalculated', async () => {
  const { server, apply, lines } = await open();
  await apply(
    'create stream s into r as select count(*) from m partition by tbname session(ts, 5s)',
    ROWS,
    'insert into a (ts, v) values (#20, 1) (#24, 1) (#28, 1) (#40, 1)',
  );
  await apply(
    'delete from a where ts < #21',
    'drop table b',
    'insert into a (ts, v) values (#29, 1) (#41, 1)',
  );
  expect(await lines('select * from r')).toEqual(['#0 1 2', '#0 3 1', '#20 3 1', '#40 2 1']);
  expect(String((await server.sql('show cluster streams'))[0]![6])).toContain('are skipped');
  await apply('recalculate stream s from #0');
  expect(await lines('select * from r')).toEqual(['#0 1 2', '#0 3 1', '#24 3 1', '#40 2 1']);
});

test.each([
  ['partition by tbname interval(10s)', '#10', ['#0', '#20']],
  ['partition by tbname interval(10s)', '#0', ['#10', '#20']],
  ['partition by tbname session(ts, 5s)', '#0', ['#10', '#20']],
  ['interval(10s)', '#0', ['#10', '#20']],
])(
  'with %s, an undrop removes the result at %s if its row went meanwhile',
  async (windows, time, left) => {
    const { apply, lines } = await open();
    await apply(
      `create stream s into r as select count(*) from m ${windows}`,
      'insert into a (ts, v) values (#0, 1) (#10, 1) (#20, 1)',
    );
    await apply('drop table a');
    await apply(`delete from m where ts = ${time}`);
    expect(await lines('select _c0 from r')).toEqual(['#0', '#10', '#20']);
    await apply('undrop table a');
    expect(await lines('select _c0 from r')).toEqual(left);
  },
);

test('the undrop of a database does not make a query compute its history', async () => {
  const { apply, lines } = await open();
  await apply('insert into a (ts, v) values (#0, 1)', 'create database results');
  await apply('create stream s into results.r as select count(*) from m interval(10s)');
  await apply('insert into a (ts, v) values (#20, 1)');
  await apply('drop database d');
  await apply('undrop database d');
  await apply('insert into a (ts, v) values (#40, 1)');
  expect(await lines('select * from results.r')).toEqual(['#20 1', '#40 1']);
});

test('the last session moves with its first row, if its new start ends it before a loss', async () => {
  const { apply, lines } = await open();
  await apply(
    'create stream s into r as select sum(v) from m partition by tbname session(ts, 5s)',
    'insert into a (ts, v) values (#0, 1) (#4, 2)',
  );
  await apply('delete from a where ts between #60 and #68');
  await apply('delete from a where ts = #0');
  expect(await lines('select * from r')).toEqual(['#4 2 1']);
});

test('a state window that a loss has kept is corrected when the open one after it closes', async () => {
  const { apply, lines } = await open();
  await apply(
    'create stream s into r as select sum(v) from m partition by tbname state_window(v >= 50)',
    'insert into a (ts, v) values (#0, 1) (#10, 2) (#20, 70)',
  );
  await apply('delete from a where ts between #60 and #68');
  await apply('delete from a where ts = #10');
  expect(await lines('select * from r')).toEqual(['#0 3 1']);
  await apply('insert into a (ts, v) values (#80, 4)');
  expect(await lines('select * from r')).toEqual(['#0 1 1', '#20 70 1']);
});

test('a session stays if a late row joins it to one that has lost rows', async () => {
  const { apply, lines } = await open();
  await apply(
    'create stream s into r as select count(*) from m partition by tbname session(ts, 5s)',
    'insert into a (ts, v) values (#0, 1) (#3, 1) (#10, 1) (#13, 1) (#40, 1)',
  );
  await apply('delete from a where ts < #2');
  await apply('insert into a (ts, v) values (#7, 1)');
  expect(await lines('select * from r')).toEqual(['#0 2 1', '#10 2 1', '#40 1 1']);
  await apply('recalculate stream s from #0');
  expect(await lines('select * from r')).toEqual(['#3 4 1', '#40 1 1']);
});

test('a session that a late row joins to a later one with lost rows does not count its rows again', async () => {
  const { apply, lines } = await open();
  await apply(
    'create stream s into r as select count(*) from m partition by tbname session(ts, 5s)',
    'insert into a (ts, v) values (#0, 1) (#3, 1) (#10, 1) (#13, 1) (#40, 1)',
  );
  await apply('delete from a where ts between #12 and #14');
  await apply('insert into a (ts, v) values (#7, 1)');
  expect(await lines('select * from r')).toEqual(['#0 2 1', '#10 2 1', '#40 1 1']);
});

test.each([
  ['merged', '(#0, 1) (#40, 70) (#50, 4)', ['#0 6 1', '#40 70 1']],
  ['divided', '(#15, 70)', ['#0 90 1', '#10 2 1', '#15 70 1']],
])(
  'the last state window is %s, if a new one ends it before a loss',
  async (_how, rows, results) => {
    const { apply, lines } = await open();
    await apply(
      'create stream s into r as select sum(v) from m partition by tbname state_window(v >= 50)',
      'insert into a (ts, v) values (#0, 90) (#10, 2) (#20, 3) (#60, 400)',
    );
    await apply('delete from a where ts between #60 and #68');
    await apply(`insert or replace into a (ts, v) values ${rows}`);
    expect(await lines('select * from r')).toEqual(results);
  },
);

test('a refusal names the value and the cause', async () => {
  const { server } = await open();
  await server.sql('create stable e (ts timestamp, n bigint) tags (site int)');
  await server.sql('create stable j (ts timestamp, n bigint) tags (info json)');
  const byTag = 'as select count(*) from m partition by g interval(1m)';
  for (const [clauses, detail] of [
    [`r tags (k int) ${byTag}`, 'tag k has no value'],
    [`r subtable(tbname) ${byTag}`, 'subtable uses tbname, which is no key'],
    [`r subtable(g) ${byTag}`, 'subtable(g) is INT'],
    [`r (a, b, c) ${byTag}`, '(a, b, c) has 3, and the stream gives 2'],
    [`r ${byTag} fill(null)`, 'fill cannot be combined'],
    [`r ${byTag} notify ('ws://x') on ('window_open')`, 'notify is not supported'],
    [`e ${byTag}`, 'no tag of d.e is named like a key'],
    [`e (ts, x) ${byTag}`, 'd.e has no column x'],
    [`e (n, ts) ${byTag}`, 'must be ts, not n'],
    [`m ${byTag}`, 'cannot write to its source, m'],
    [
      "r as select count(*) from j partition by info->'k' k interval(1m)",
      'k is a part of a JSON tag',
    ],
    ['r as select count(*) from a count_window(2)', 'no count_window'],
    ['r as select ts, v from m partition by tbname', 'a stream needs interval'],
    [
      'r as select count(*) from m event_window start with v > 0 end with v < 0',
      'partition by tbname',
    ],
  ] as const)
    await expect(server.sql(`create stream s into ${clauses}`), clauses).rejects.toMatchObject({
      detail: expect.stringContaining(detail),
    });
});
