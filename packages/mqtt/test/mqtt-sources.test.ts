/** Sources on a server in memory, with a scripted broker: the faults that a real one cannot be made to have. */
import { ErrorCode, TaosError, errorMessageOf } from '@tdnode/common';
import type { SourceState } from '@tdnode/contracts';
import { sourceRunner } from '@tdnode/mqtt';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { scriptedBroker } from './scripted-broker.ts';

async function setUp(clauses = '', { granted = 1, options = '', user = 'root' } = {}) {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, options);
  onTestFinished(() => server.close());
  if (user !== 'root') {
    await server.sql(`create user ${user} pass 'x'`);
    await server.sql(`grant all on d.* to ${user}`);
  }
  const broker = await scriptedBroker(granted);
  const seen = { state: '', problem: '', error: '', failure: '', failedWrites: 0, detail: '' };
  const fullDatabases = new Set<string>();
  const data = server.newCoordinator();
  const write = data.writePoints.bind(data);
  data.writePoints = (db, ...rest) => {
    if (!fullDatabases.has(db)) return write(db, ...rest);
    seen.failedWrites++;
    return Promise.reject(new TaosError(ErrorCode.VND_NO_DISKSPACE));
  };
  /** Starts the source as a new process would, and returns the function that stops it. */
  const start = async (current = clauses, state: Partial<SourceState> = {}) => {
    seen.state = '';
    const abort = new AbortController();
    const brokers = () => [
      {
        name: 'b',
        url: broker.url,
        version: undefined,
        ca: undefined,
        cert: undefined,
        key: undefined,
      },
    ];
    const sql = `create source s from b topic 'p/{d}' into r ${current}`;
    const stored = {
      sql,
      user,
      sessionDb: 'd',
      timezone: 'UTC',
      dialect: 2,
      created: 0,
    } as const;
    const running = sourceRunner({ data, clock, brokers })({
      definition: {
        ...stored,
        kind: 'source',
        name: 's',
        db: 'd',
        uid: 1,
        clusterId: 'c',
        isPaused: false,
        source: {
          clientId: 'c',
          session: 'own',
          revision: 0,
          formerFilters: [],
          hasOldMapping: false,
          ...state,
        },
      },
      signal: abort.signal,
      setState: (_, detail = '') => (seen.detail = detail),
      report: ({ revision }) => {
        if (revision !== undefined) seen.state = 'running';
      },
      setProblem: (problem = '') => (seen.problem = problem),
      noteError: (error) => (seen.error = error),
      setLag: () => {},
      count: () => {},
    }).catch((error: unknown) => {
      seen.failure = errorMessageOf(error);
    });
    const stop = () => (abort.abort(), running);
    onTestFinished(stop);
    await until(() => seen.state === 'running' || seen.failure !== '');
    return stop;
  };
  const column = async (sql: string) => (await server.sql(sql)).flat();
  const deliver = (...payloads: string[]) => (broker.publish(payloads), broker.untilAcknowledged());
  const stop = await start();
  let stopLast = stop;
  const restart = async (...changes: Parameters<typeof start>) => {
    await stopLast();
    stopLast = await start(...changes);
  };
  return { broker, clock, seen, fullDatabases, start, stop, restart, column, deliver };
}

const numbers = (length: number) => Array.from({ length }, (_, i) => i + 1);

test('a locked schema rejects only the message with an unknown field', async () => {
  const { column, deliver } = await setUp();
  await deliver('1');
  await column('alter stable r schema_lock 1');
  await deliver('{"value":2,"volts":230}', '3', '{"value":4,"volts":null}', '{"value":"n/a"}');
  expect(await column('select value from r')).toEqual([1, 3, 4]);
  expect(await column('select reason from mqtt_log.rejected')).toEqual([
    expect.stringContaining('field "volts" is unknown'),
    expect.stringContaining('field "value" has no column of its type'),
  ]);
});

test('a refused and a downgraded subscription are reported', async () => {
  expect((await setUp('', { granted: 128 })).seen.failure).toContain(
    'broker b: it refused the subscription to p/+',
  );
  expect((await setUp('', { granted: 0 })).seen.problem).toContain('grants only QoS 0');
});

test.each(['d', 'mqtt_log'])(
  'while %s cannot be written, nothing is acknowledged and reading stops',
  async (db) => {
    const { broker, seen, fullDatabases, column } = await setUp();
    fullDatabases.add(db);
    broker.publish(['bad', ...numbers(100).map((i) => String(i).padEnd(500_000))]);
    await until(() => seen.failedWrites >= 3);
    expect(seen.problem).toContain('messages wait to be stored');
    expect(broker.acknowledged).toEqual([]);
    expect(broker.unsentBytes()).toBeGreaterThan(0);
    fullDatabases.clear();
    await broker.untilAcknowledged();
    expect(broker.acknowledged).toEqual(numbers(101));
    expect(await column('select value from r')).toEqual(numbers(100));
    expect(await column('select payload from mqtt_log.rejected')).toEqual(['bad']);
    expect(seen.problem).toMatch(/^rejected messages: 1 kept, 0 lost/);
  },
);

test.each(['ms', 'us', 'ns'])(
  'messages of one instant all stay, also across a restart: %s',
  async (precision) => {
    const { start, stop, seen, column, deliver } = await setUp('', {
      options: `precision '${precision}'`,
    });
    await deliver(...numbers(1500).map(String));
    await stop();
    await start();
    await deliver('[{"value":1501},{"value":1502}]');
    expect(await column('select value from r')).toEqual(numbers(1502));
    expect(seen.error.includes('ahead of the clock')).toBe(precision === 'ms');
  },
);

test('a fault of one message rejects no other of its batch', async () => {
  const { clock, column, deliver } = await setUp('time t as ms');
  const row = (i: number, fields: object) => JSON.stringify({ t: clock.now() + i, ...fields });
  const wide = (prefix: string) => Object.fromEntries(numbers(1023).map((i) => [prefix + i, 1]));
  await deliver(row(0, { 'a\nb': 1 }), row(1, { v: 1 }));
  await deliver(row(-1e12, { w: 'expired' }), row(2, { v: 2, w: 1 }));
  await deliver(row(0, wide('a')), row(0, wide('b')), row(3, { v: 3, x: 1 }));
  await deliver(`[${row(4, { v: 4 })},7,${row(5, { v: null })}]`, row(5, { v: 4.5 }));
  expect(await column('select v from r')).toEqual([1, 2, 3, 4, 4.5]);
  expect(await column('select reason from mqtt_log.rejected')).toEqual(
    [
      /control character/,
      /retention/,
      /no room/,
      /no room/,
      /^row 2: .*\(2 of 3 rows rejected\)/,
    ].map((text) => expect.stringMatching(text)),
  );
});

test('a rejected integer does not decide the type of a new column', async () => {
  const { column, deliver } = await setUp();
  for (const name of ['v', 'w'])
    await deliver(`{"${name}":18446744073709551615}`, `{"${name}":21.5}`);
  expect(await column('select v, w from r')).toEqual([21.5, null, null, 21.5]);
});

test('a row from a fast clock does not move the times of arrival', async () => {
  const { clock, seen, column, deliver } = await setUp("table 'own'");
  await column('create table r (ts timestamp, `value` double) tags (d binary(8))');
  await column("insert into own using r tags ('a') values (now + 5m, 0)");
  await deliver('1');
  expect(await column('select ts from r where value = 1')).toEqual([clock.now() + 1]);
  expect(seen.error).toBe('');
});

test('a message that is too sparse for any write is rejected alone', async () => {
  const { column, deliver } = await setUp();
  await deliver('1', JSON.stringify(numbers(20_000).map((i) => ({ [i % 1000]: 1 }))), '2');
  expect(await column('select value from r')).toEqual([1, 2]);
  expect(await column('select reason from mqtt_log.rejected')).toEqual([
    expect.stringContaining('256 MiB'),
  ]);
});

test('a string column takes a bare number as it was sent', async () => {
  const { column, deliver } = await setUp('format value');
  await deliver('ON', '0.50', 'TRUE');
  expect(await column('select value from r')).toEqual(['ON', '0.50', 'TRUE']);
  expect(await column('select sum(value__number) from r')).toEqual([0.5]);
});

test('the log of rejected messages is bounded, and comes back after a drop', async () => {
  const { column, deliver, seen } = await setUp('keep rejected 1 kb');
  for (const round of numbers(4)) await deliver(...numbers(900).map((i) => `x${round}.${i}`));
  const kept = await column('select payload from mqtt_log.rejected');
  expect(kept.length).toBeGreaterThanOrEqual(1000);
  expect(kept.length).toBeLessThanOrEqual(2009);
  expect(seen.problem).toContain('9 kept, 3591 lost');
  expect(kept.at(-1)).toBe('x4.900');
  await column('drop database mqtt_log');
  await deliver(`x${'é'.repeat(3000)}`);
  expect(await column('select payload, bytes from mqtt_log.rejected')).toEqual([
    `x${'é'.repeat(2047)}`,
    6001,
  ]);
});

test('a source does not bring back its dropped database, or write to a new one', async () => {
  const { broker, clock, seen, column, deliver } = await setUp();
  await deliver('1');
  await column('drop database d');
  broker.publish(['2']);
  await until(() => expect(seen.problem).toContain('database not found'));
  clock.advance(1);
  await column('create database d');
  await until(() => expect(seen.failure).toContain('dropped and created again'));
  expect(await column('show stables')).toEqual([]);
  expect(broker.acknowledged).toEqual([1]);
});

test.each(['alone', 'together'])('values of another type cost nothing, sent %s', async (how) => {
  const { column, deliver, seen } = await setUp('columns (*, v)');
  const payloads = [
    { v: [12, 40], s: 'high', b: true },
    { v: 'unavailable', s: 7, b: 0 },
    { v: 9.5, s: 'unknown', b: 5 },
    { v: '21.5', s: true, b: 'true' },
    { v: '007' },
  ].map((one) => JSON.stringify(one));
  if (how === 'together') await deliver(...payloads);
  else for (const payload of payloads) await deliver(payload);
  for (const [name, values] of Object.entries({
    v: ',,9.5,21.5,',
    v__text: '[12,40],unavailable,,,007',
    s: 'high,,unknown,,',
    s__number: ',7,,,',
    s__bool: ',,,1,',
    b: '1,0,,1,',
    b__number: ',,5,,',
  }))
    expect((await column(`select ${name} from r`)).join(), name).toBe(values);
  expect(seen.problem).toBe('');
});

test('a replay stores whole messages and only their missing rows, and replaces none', async () => {
  const { column, deliver, restart, seen } = await setUp();
  await column('create table r (ts timestamp, v tinyint) tags (d binary(8))');
  await deliver(
    '{"v":1}',
    '[{"v":2},{"v":300},{"v":70000}]',
    `{"v":${' '.repeat(900_000)}400}`,
    'bad',
    '{"v":3}',
  );
  await column('alter table r modify column v smallint');
  await restart('', { order: { id: 1, action: 'replay' } });
  expect(seen.problem).toContain('2 kept, 0 lost');
  await column('alter table r modify column v int');
  await restart('', { order: { id: 2, action: 'replay' } });
  expect(await column('select v from r order by v')).toEqual([1, 2, 3, 300, 400, 70_000]);
  expect(await column('select payload from mqtt_log.rejected')).toEqual(['bad']);

  await column('delete from mqtt_log.kept where ts > 0');
  await restart();
  expect(seen.problem).toContain('0 kept, 1 lost');
  await restart('', { order: { id: 3, action: 'discard' } });
  expect(seen.problem).toBe('');
  await deliver('later');
  await restart('', { order: { id: 3, action: 'discard' } });
  expect(seen.problem).toContain('1 kept, 0 lost');
});

test('two devices of one name get two tables, unless an old source shared one', async () => {
  const { column, deliver, restart, seen } = await setUp("table 'x{d}' tags (site)");
  const sums = () => column('select sum(v) from r group by site order by site');
  await deliver('{"site":"n","v":1}', '{"site":"s","v":10}');
  await restart();
  await deliver('{"site":"s","v":10}', '{"site":"n","v":1}');
  expect(await sums()).toEqual([2, 'n', 20, 's']);
  expect(seen.error).toContain("table xa has site 'n'");
  await restart(undefined, { hasOldMapping: true });
  await deliver('{"site":"s","v":10}');
  expect(await sums()).toEqual([12, 'n', 20, 's']);
  expect(seen.error).toContain("also gets the rows with 's'");
});

test.each([
  ['Europe/Berlin', '2019-10-26T23:00Z', 5],
  ['America/New_York', '2019-11-03T04:00Z', 60],
  ['Australia/Lord_Howe', '2020-04-04T13:00Z', 10],
])('the repeated hour is kept across a restart in %s', async (timeZone, from, minutes) => {
  const { column, deliver, restart } = await setUp(`time t as iso timezone '${timeZone}'`);
  const times = numbers(240 / minutes).map((i) => Date.parse(from) + (i - 1) * minutes * 60_000);
  const payloads = times.map((v) =>
    JSON.stringify({ t: new Date(v).toLocaleString('sv', { timeZone }), v }),
  );
  await deliver(...payloads.slice(0, times.length / 2));
  await restart();
  await deliver(...payloads.slice(times.length / 2));
  expect(await column('select ts, v from r')).toEqual(times.flatMap((time) => [time, time]));
});

test('a lax broker loses nothing by QoS 2 or the retain flag, and QoS 0 is reported', async () => {
  const { broker, column, restart, seen } = await setUp();
  Object.assign(broker.flagged, { queued: ['1', '2'], retained: ['2'] });
  await restart();
  broker.publish(['3'], { retain: true, qos: 2 });
  await broker.untilAcknowledged();
  expect(await column('select value from r')).toEqual([1, 2, 3]);
  broker.publish(['4'], { qos: 0 });
  await until(() => expect(seen.detail).toMatch(/QoS 0.*retained messages ignored: 1/));
});

test('only a source that is ending gives up its session', async () => {
  const { broker, restart } = await setUp();
  await restart('', { formerFilters: ['old/+'] });
  await restart('', { session: 'ending' });
  expect(broker.session).toEqual({ cleanFlags: [false, false, true], removed: ['old/+'] });
});

test('a session that the broker has lost is recorded, but not a first one', async () => {
  const { column, restart } = await setUp();
  const reasons = () => column('select reason from mqtt_log.rejected');
  expect(await reasons()).toEqual([]);
  await restart();
  await until(async () =>
    expect(await reasons()).toEqual([expect.stringContaining('lost the session')]),
  );
});

test('a source writes with the rights of its user, and its messages wait for them', async () => {
  const { broker, column, deliver, seen } = await setUp('', { user: 'ann' });
  await deliver('1');
  await column('revoke write on d.* from ann');
  broker.publish(['2']);
  await until(() => expect(seen.problem).toContain('messages wait to be stored'));
  expect([broker.acknowledged, await column('select value from r')]).toEqual([[1], [1]]);
  await column('grant write on d.* to ann');
  await broker.untilAcknowledged();
  expect(await column('select value from r')).toEqual([1, 2]);
});

test('a source that stops does not acknowledge what it could not store', async () => {
  const { broker, fullDatabases, seen, stop } = await setUp();
  fullDatabases.add('d');
  broker.publish(['1']);
  await until(() => seen.failedWrites > 0);
  await stop();
  expect(broker.acknowledged).toEqual([]);
});

test('points of one message and time are joined, or rejected if one would replace the other', async () => {
  const { clock, column, deliver } = await setUp('rows p time t as ms');
  const t = clock.now();
  await deliver(
    JSON.stringify({
      p: [
        { t, a: 1 },
        { t, b: 2 },
      ],
    }),
  );
  await deliver(
    JSON.stringify({
      p: [
        { t: t + 1, a: 3 },
        { t: t + 1, a: 4 },
      ],
    }),
  );
  expect(await column('select a, b from r')).toEqual([1, 2]);
  expect(await column('select reason from mqtt_log.rejected')).toEqual([
    expect.stringContaining('differ in "a"'),
  ]);
});
