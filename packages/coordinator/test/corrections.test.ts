/** `update`, and `delete` by value. The oracle of a statement is the select with its expressions. */
import { ErrorCode, TaosError, readMark, type SqlDialect } from '@tdnode/common';
import type { VnodeService } from '@tdnode/contracts';
import type { Coordinator } from '@tdnode/coordinator';
import { DirectServer, closeAndCopy, openWithTables, rowsOf } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const NOW = Date.UTC(2024, 0, 1);
const T = NOW - 100_000;

/** Returns a function that gives a statement's rows, or its count. */
function runner(coordinator: Coordinator, dialect: SqlDialect = 2, user = 'root') {
  return async (text: string): Promise<unknown> => {
    const context = {
      user,
      dialect,
      password: '',
      pathDb: 'd',
      signal: undefined,
      clientAddress: '',
    };
    const result = await coordinator.execute(Buffer.from(text), context);
    if (result.kind === 'affected') return result.rows;
    const rows: unknown[][] = [];
    for await (const batch of result.batches) rows.push(...rowsOf(batch));
    return rows;
  };
}

async function open(options = '', dialect: SqlDialect = 2) {
  const { server } = await openWithTables(new ManualClock(NOW), options);
  onTestFinished(() => server.close());
  return { server, run: runner(server.coordinator, dialect) };
}

function values(from: number, to: number): string {
  const row = (i: number) => `(${T + i}, ${i}, ${i % 5 === 0 ? null : i / 4}, '${i % 7}é')`;
  return Array.from({ length: to - from }, (_, i) => row(from + i)).join(' ');
}

/** A runner whose corrections pass through `around`. */
function intercepted(
  server: DirectServer,
  around: (
    send: () => ReturnType<VnodeService['write']>,
    count: number,
  ) => ReturnType<VnodeService['write']>,
) {
  let count = 0;
  const write: VnodeService['write'] = (vgId, kind, payload) => {
    const send = () => server.vnodes.write(vgId, kind, payload);
    return kind === 'submit' && readMark(payload).sender !== 0 ? around(send, ++count) : send();
  };
  return runner(server.newCoordinator({ vnodes: { ...server.vnodes, write } }));
}

const CONDITIONS = [
  'v % 3 = 0',
  'f is null and g = 2',
  `g = 1 and v < 9 or ts in (${T + 20}, ${T + 4400})`,
  "s like '3%'",
  'v > (select avg(v) from m)',
  'v + 1 in (select v from m where v < 100)',
  'v < 0',
  'true',
];

test.each([
  [0, 2],
  [1, 3],
  [2, 3],
] as const)(
  'with update %i in dialect %i, they change what a select finds',
  async (update, dialect) => {
    const { run } = await open(`update ${update} vgroups 2`, dialect);
    await run(`insert into a values ${values(0, 4300)} b values ${values(0, 50)}`);
    await run('flush database d');
    await run(`insert into a values ${values(4290, 4500)} b values ${values(50, 99)}`);
    const all = async (items = 'v, f, s', where = 'true') =>
      JSON.stringify(await run(`select g, ts, ${items} from m where ${where} order by g, ts`));
    for (const where of CONDITIONS) {
      const either = (after: string, before: string) =>
        `case when ${where} then ${after} else ${before} end`;
      const expected = await all(`${either('v + 1', 'v')}, ${either('nullif(v % 4, 0)', 'f')}, s`);
      const count = JSON.parse(await all('v', where)).length;
      expect(await run(`update m set v = v + 1, f = nullif(v % 4, 0) where ${where}`), where).toBe(
        count,
      );
      expect(await all(), where).toBe(expected);
    }
    const updated = await all();
    await run('compact database d');
    expect(await all()).toBe(updated);
    for (const where of CONDITIONS) {
      const expected = await all('v, f, s', `case when ${where} then 1 else 0 end = 0`);
      const count = JSON.parse(await all('v', where)).length;
      expect(await run(`delete from m where ${where}`), where).toBe(count);
      expect(await all(), where).toBe(expected);
    }
  },
);

const LITERALS = {
  bool: ['true', 'false'],
  tinyint: ['-127', '2.5'],
  'int unsigned': ['4294967294', "'7'"],
  bigint: ['-9223372036854775807', '9007199254740993'],
  'bigint unsigned': ['18446744073709551614', '18446744073709551613'],
  float: ['0.1', '-3.3e10'],
  double: ['1e300', '9007199254740993'],
  timestamp: ["'2023-05-06 07:08:09.123'", 'now - 1h'],
  'binary(4)': ["'a''b'", '007'],
  'nchar(2)': ["'温度'", "''"],
  'varbinary(4)': ["'\\x00ff'", "'\\x80'"],
};

test.each([
  ['ms', 2],
  ['ns', 2],
  ['us', 3],
  ['ns', 3],
] as const)(
  'in %s and dialect %i, a value is stored as insert stores it',
  async (precision, dialect) => {
    const { run } = await open(`precision '${precision}'`, dialect);
    const columns = Object.keys(LITERALS).map((type, i) => `c${i} ${type}`);
    const row = Object.values(LITERALS).map(([first]) => first);
    for (const name of ['t', 'oracle'])
      await run(`create table ${name} (ts timestamp, ${columns.join()})`);
    await run(`insert into t values (now, ${row.join()})`);
    for (const [i, [first, second]] of Object.values(LITERALS).entries())
      for (const literal of ['null', first, second]) {
        row[i] = literal;
        expect(await run(`update t set c${i} = ${literal} where true`)).toBe(1);
        await run('delete from oracle where ts > 0');
        await run(`insert into oracle values (now, ${row.join()})`);
        expect(await run('select * from t'), literal).toEqual(await run('select * from oracle'));
      }
  },
);

test('a statement that is refused changes nothing', async () => {
  const { run, server } = await open();
  await run(`insert into a values ${values(0, 9000)}`);
  await run('alter table m add column big bigint');
  await run('alter table m add column seen timestamp');
  await run(`update a set big = 9007199254740993 where ts = ${T}`);
  const state = () => run('select sum(v), max(big), count(*), last(s), max(g) from m');
  const before = await state();
  for (const [text, reason] of [
    ['update m set v = v * 240000 where true', /"v" is INT and cannot hold '2147520000'/],
    ["update m set s = concat(s, 'too long') where true", /NCHAR\(8\)/],
    ["update m set v = 'many' where true", /cannot hold 'many'/],
    ['update m set big = big + 1.0 where true', /may be rounded/],
    ['update m set ts = ts + 1s where true', /identifies a row/],
    ['update m set v = 1, v = 2 where true', /set twice/],
    ['update m set v = 5 and f = 2 where true', /by commas/],
    ['update m set seen = 2021-01-01 where true', /date in quotes/],
    ['update m set w = 1 where true', /no column or tag "w"/],
    ['update m set v = max(v) where true', /from one row/],
    ['update a set v = diff(v) where true', /from one row/],
    ['update m set v = lag(v) over (order by ts) where true', /from one row/],
    ['update m set v = 1, g = 1 where true', /two statements/],
    ['update m set g = 5 where v = 1', /cannot depend on v/],
    ['update m set g = 1500000000 * g where true', /cannot hold/],
    ['update m set v = 1', /where true/],
  ] as const)
    await expect(run(text), text).rejects.toMatchObject({ detail: expect.stringMatching(reason) });
  expect(await runner(server.coordinator, 3)('delete from m where s < 5')).toBe(0);
  expect(await runner(server.coordinator, 3)('delete from m where s = 0')).toBe(0);
  expect(await runner(server.coordinator, 3)('delete from m where s not in (0) and v = 0')).toBe(0);
  await run("create user w pass 'secret'");
  await run('revoke all on *.* from w');
  await run('grant write on d.* to w');
  for (const text of ['delete from m where v = 1', 'update m set v = 1 where true'])
    await expect(runner(server.coordinator, 2, 'w')(text)).rejects.toMatchObject({
      code: ErrorCode.MND_NO_RIGHTS,
    });
  expect(await state()).toEqual(before);
});

test.each([2, 3] as const)(
  'in dialect %i, tags change in all matching tables, with or without rows',
  async (dialect) => {
    const { run } = await open('vgroups 2', dialect);
    await run('alter table m add tag site binary(8)');
    await run(`insert into a values ${values(0, 5)}`);
    expect(
      await run("update m set g = g + 1, site = concat('at ', tbname) where g in (1, 2)"),
    ).toBe(2);
    expect(await run('update b set site = null where true')).toBe(1);
    expect(await run('update a set g = 0 where g = 1')).toBe(0);
    expect(await run('delete from a where g = 1')).toBe(0);
    expect(await run('select tags tbname, g, site from m order by g')).toEqual([
      ['a', 2, 'at a'],
      ['b', 3, null],
    ]);
  },
);

test('a string may equal the name of a column', async () => {
  const { run } = await open();
  await run(`insert into a values ${values(0, 1)}`);
  await run("update a set s = 'v' where true");
  expect(await run('select s from a')).toEqual([['v']]);
});

test('only dialect 3 deletes without a condition, and not if one follows by mistake', async () => {
  const { run, server } = await open('', 3);
  await run(`insert into a values ${values(0, 3)}`);
  await expect(runner(server.coordinator, 2)('delete from m')).rejects.toThrow('Syntax error');
  for (const text of ['delete from m were v = 1', 'delete from m; where v = 1'])
    await expect(run(text)).rejects.toThrow(TaosError);
  expect(await run('delete from m')).toBe(3);
  expect(await run('select * from m')).toEqual([]);
});

test('concurrent increments all count', async () => {
  const { run } = await open("precision 'ns' vgroups 2");
  await run('insert into a (ts, v) values (now, 0) (now + 1b, 0) b (ts, v) values (now, 0)');
  const counts = await Promise.all(
    Array.from({ length: 12 }, () => run('update m set v = v + 1 where true')),
  );
  expect(new Set(counts)).toEqual(new Set([3]));
  expect(await run('select v from m')).toEqual([[12], [12], [12]]);
});

test.each([
  [
    'update m set v = v + 1 where v < 50',
    [
      [1, null],
      [1, null],
      [70, 2],
      [41, 3],
    ],
  ],
  [
    'delete from m where v < 50',
    [
      [1, null],
      [70, 2],
    ],
  ],
])('rows that are written during "%s" are kept', async (text, expected) => {
  const { run, server } = await open('update 1');
  await run(`insert into a (ts, v) values (${T}, 0) (${T + 2}, 2) (${T + 3}, 3)`);
  await run('flush database d');
  const correct = intercepted(server, async (send, count) => {
    if (count === 1)
      await run(
        `insert into a (ts, v, f) values (${T + 1}, 1, null) (${T + 2}, 70, 2) (${T + 3}, 40, 3)`,
      );
    return send();
  });
  expect(await correct(text)).toBe(2);
  expect(await run('select v, f from a')).toEqual(expected);
});

test.each([
  ['a NULL that gets a value', null, 2],
  ['a value that becomes NULL', 2, null],
])('%s during an update is kept', async (_, before, after) => {
  const { run, server } = await open('update 1');
  await run(`insert into a (ts, v, f) values (${T}, 1, ${before})`);
  const correct = intercepted(server, async (send, count) => {
    if (count === 1) await run(`insert into a (ts, v, f) values (${T}, 1, ${after})`);
    return send();
  });
  expect(await correct('update a set v = v + 1 where v = 1')).toBe(1);
  expect(await run('select v, f from a')).toEqual([[2, after]]);
});

test('the rows of a table that is renamed before they are read again are not skipped', async () => {
  const { run, server } = await open('update 1');
  await run(`insert into a (ts, v) values (${T}, 0)`);
  const correct = intercepted(server, async (send) => {
    await run(`insert into a (ts, v) values (${T}, 1)`);
    await run('alter table a rename to c');
    return send();
  });
  await expect(correct('delete from m where v < 9')).rejects.toMatchObject({
    detail: expect.stringContaining('d.a was dropped or renamed'),
  });
});

test('a step that is sent again, after other writes and a restart, runs once', async () => {
  const clock = new ManualClock(NOW);
  const { server, fs } = await openWithTables(clock, 'update 1');
  await server.sql(`insert into a (ts, v) values (${T}, 1)`);
  let sent!: Parameters<VnodeService['write']>;
  const write: VnodeService['write'] = (...request) => server.vnodes.write(...(sent = request));
  await runner(server.newCoordinator({ vnodes: { ...server.vnodes, write } }))(
    'update a set v = v + 1 where true',
  );
  await server.vnodes.write(...sent);
  expect(await server.sql('select v from a')).toEqual([[2]]);
  await server.sql(`insert into a (ts, v) values (${T}, 1)`);
  await server.sql('flush database d');
  const again = await DirectServer.open(await closeAndCopy(server, fs), clock);
  onTestFinished(() => again.close());
  await again.sql('select v from a');
  await again.vnodes.write(...sent);
  expect(await again.sql('select v from a')).toEqual([[1]]);
});

test('a busy vnode is waited for, and an error says how far the statement came', async () => {
  const { run, server } = await open();
  await run(`insert into a values ${values(0, 3000)}`);
  const correct = intercepted(server, async (send, count) => {
    if (count === 1) throw new TaosError(ErrorCode.VND_IS_FLOWCTRL);
    if (count === 3) await run('alter table m add column later int');
    return send();
  });
  await expect(correct('update a set v = -1 where true')).rejects.toMatchObject({
    detail: expect.stringMatching(/^2048 of 3000 rows were updated.*a column was added/),
  });
  expect(await run('select count(*) from a where v = -1')).toEqual([[2048]]);
});
