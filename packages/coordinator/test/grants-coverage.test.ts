/**
 * Every kind of statement, list, system table and route, tried by a user who has all rights on some
 * child tables. All that belongs to others has `hidden` in its name or values. A new kind or route
 * fails here until it has a case.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { SqlClient, connect } from '@tdnode/client';
import { SqlType, f64Vector } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { startDnode } from '@tdnode/testcluster';
import { WITH_POSTGRES, endPoint } from '@tdnode/testkit';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { HANDLERS } from '../../mnode/src/execute.ts';
import { RESULTS } from '../../mnode/src/show/show.ts';
import { targetCalls } from '../../pipes/src/protocol/calls.ts';
import { logIn } from '../../postgres/test/logins.ts';
import { webSocketRoutes } from '../../websocket/src/routes.ts';
import { TmqClient } from '../../websocket/test/tmq-client.ts';
import { SocketClient } from '../../websocket/test/websocket-client.ts';
import { addedPerformanceTables, addedTables } from '../src/system/added-tables.ts';
import { cardinalityTables } from '../src/system/cardinality.ts';
import { catalogTables } from '../src/system/catalog-tables.ts';
import { clusterTables, performanceTables } from '../src/system/cluster-tables.ts';
import { STANDARD_PREFIX, catalogNames } from '../src/system/postgres/declarations.ts';
import { STANDARD_VIEWS } from '../src/system/postgres/declared/standard.ts';
import { recordedTables } from '../src/system/recorded-tables.ts';
import { standardTables } from '../src/system/standard-tables.ts';
import { Login, PASSWORD, createUser } from './login.ts';

const routes = new Set<string>();
function recordRoutes(message): void {
  message.fastify.addHook('onRoute', ({ url }) => void routes.add(url));
}
subscribe('fastify.initialization', recordRoutes);
const dnode = await startDnode(WITH_POSTGRES);
// The first request builds the application.
await fetch(`${dnode.rest}/rest`);
unsubscribe('fastify.initialization', recordRoutes);

const root = new Login(dnode, 'root');
const user = new Login(dnode, 'u');
const T = Math.floor(dnode.clock.now() / 1000);
const JSON_TYPE = { 'content-type': 'application/json' };
/** `hidden`, also as the bytes of an NCHAR. */
const HIDDEN = /h\0*i\0*d\0*d\0*e\0*n/u;

beforeAll(async () => {
  await root.run(
    'create database d',
    'create table m (ts timestamp, `value` double, note binary(16)) tags (host nchar(16))',
    'create table hidden_stable (ts timestamp, hidden_column int) tags (hidden_tag int) schema_lock 1',
    "create table hidden_normal (ts timestamp, v int) comment 'hidden comment' ttl 99",
    'create topic all_of_m as stable m',
    "insert into own using m tags ('mine') values (now, 1, 'visible')",
    "insert into hidden_child using m tags ('hidden') values (now, 2, 'hidden')",
    "insert into hidden_dropped using m tags ('hidden') values (now, 3, 'hidden')",
    'drop table hidden_dropped',
    "alter table hidden_child comment 'hidden comment'",
    'delete from hidden_child where ts < now - 1h',
    'create view hidden_view as select * from m',
    'create tsma hidden_rollup on hidden_stable function (max(hidden_column)) interval(1h)',
    'create topic hidden_topic as stable hidden_stable',
    'create stream hidden_stream into hidden_sums as select sum(v) from hidden_normal interval(1d)',
    'create alert hidden_alert every 1h as select v from hidden_normal where v > 1',
    'create index hidden_index on hidden_stable (hidden_tag)',
    'create database hidden_db',
  );
  await createUser(dnode, 'hidden_user', "all on d.m with host = 'hidden'");
  await root.run('create token hidden_token from user hidden_user for read on d.m');
  await createUser(dnode, 'u', "all on d.m with host = 'mine'");
});

/** Each `@` is tried with a name of each kind of hidden table, and with one that does not exist. */
const ABOUT_TABLES = [
  'select * from @',
  'drop tables from @ where true',
  'explain drop tables from @ where true',
  'select * from m where note in (select tbname from @)',
  'explain select * from @',
  'explain analyze select count(*) from @',
  'explain delete from @ where ts < now',
  'explain drop table @',
  'describe @',
  'show create table @',
  'show create view @',
  'show tags from @',
  'show table tags from @',
  'show indexes from @',
  'create index i on @ (host)',
  'subscribe select * from @',
  'insert into @ values (now, 1, null)',
  'insert into own select * from @',
  'insert into @ select * from own',
  'delete from @ where ts < now + 1h',
  'update @ set `value` = 9 where ts < now + 1h',
  "alter table @ set tag host = 'mine'",
  'alter table @ add column more int',
  "alter table @ comment 'x'",
  'alter table @ rename to taken',
  'drop table @',
  'drop table if exists @',
  'drop stable @',
  'drop view @',
  'undrop table @',
  'purge table @',
  'create table @ (ts timestamp, v int)',
  'create stable @ (ts timestamp, v int) tags (g int)',
  "create table fresh using @ tags ('mine')",
  'create view copy as select * from @',
  'create stream s into sums as select count(*) from @ interval(1m)',
  'create tsma r on @ function (count(*)) interval(1h)',
  'create topic t as select * from @',
  'create alert a every 1h as select count(*) from @',
  'grant read on d.@ to u',
  'revoke read on d.@ from u',
  'restore table d.@',
];
const HIDDEN_TABLES = [
  'hidden_child',
  'hidden_normal',
  'hidden_stable',
  'hidden_view',
  'hidden_dropped',
];

/** These concern tables of others too, or the cluster. */
const REFUSED = [
  'alter stable m add column more int',
  'alter stable m drop column note',
  'alter stable m rename to taken',
  'alter table m keep 1',
  'drop stable m',
  'create tsma r on m function (count(*)) interval(1h)',
  'create topic t as stable m',
  'create view copy as select * from m',
  'create alert a every 1h as select count(*) from m',
  'alter tsma hidden_rollup keep 1',
  'drop tsma hidden_rollup',
  'show create tsma hidden_rollup',
  'recalculate stream hidden_sums from 0',
  'drop stream hidden_stream',
  'drop topic hidden_topic',
  'drop consumer group g on hidden_topic',
  'pause alert hidden_alert',
  'drop alert hidden_alert',
  'undo 1',
  'purge change 1',
  'purge dropped',
  'create database e',
  'alter database d keep 1',
  'alter database d rename to e',
  'drop database d',
  'flush database d',
  'trim database d',
  'create index i on m (host)',
  'drop index hidden_index',
  'alter user hidden_user enable 0',
  'compact database d',
  'compact vnodes in (2)',
  'check database d',
  'syncdb d replica',
  'use hidden_db',
  'show create database hidden_db',
  'backup database d',
  'verify backup',
  'split vgroup 2',
  'balance database d',
  'explain balance database d',
  'drop vgroup 2',
  `create dnode '${endPoint(dnode)}'`,
  'alter dnode 1 drain',
  'drop dnode 1',
  'alter cluster balance 0',
  'kill connection 1',
  "create user more pass 'x'",
  'alter user u privilege write',
  'alter user u max_tables none',
  'alter stable m schema_lock 0',
  'drop user hidden_user',
  'show create user hidden_user',
  'show privileges for hidden_user',
  'create token more from user u',
  'alter token hidden_token enable 0',
  'drop token hidden_token',
  "create account a pass 'x'",
  "alter account a pass 'x'",
  'drop account a',
  "create source s from broker topic 'a' into d.m",
  "alter source s topic 'b'",
  'create pipe p from stable d.m to centre',
  'pause pipe p',
  'check pipe p',
  'drop pipe p',
  'pause inflow i',
  'drop inflow i',
];
/** These have no effect on any table. */
const HARMLESS = ['reset query cache', 'alter local resetlog', 'use d', 'show create database d'];

const LISTS = Object.keys(RESULTS).map((what) =>
  what === 'table distributed' ? `show ${what} m` : `show ${what}`,
);

/** All that a statement of the user could have changed. */
async function everything(): Promise<unknown[]> {
  const lists = [
    'tables',
    'stables',
    'views',
    'dropped',
    'statements',
    'user privileges',
    'tokens',
    'comments',
  ];
  const state: unknown[] = [await root.run('select * from m order by `value`')];
  for (const list of lists) state.push(await root.run(`show ${list}`));
  return state;
}

describe('statements', () => {
  test('every kind has a case', () => {
    const texts = [...ABOUT_TABLES, ...REFUSED, ...HARMLESS, ...LISTS];
    const kinds = new Set(
      texts.map((text) => parseStatement(text.replace('@', 't'), { dialect: 33 }).kind),
    );
    expect(Object.keys(HANDLERS).filter((kind) => !kinds.has(kind))).toEqual([]);
  });

  test.each(ABOUT_TABLES)('a hidden table is as a missing one: %s', async (text) => {
    const before = await everything();
    const answerFor = async (name: string, dialect: 2 | 3): Promise<string> =>
      JSON.stringify(await user.ask(text.replace('@', name), dialect)).replaceAll(name, '@');
    for (const dialect of [2, 3] as const)
      for (const name of HIDDEN_TABLES) {
        // Of the same length, for errors that have a position or cut the text.
        const missing = name.replace('hidden', 'absent');
        expect(await answerFor(name, dialect), name).toBe(await answerFor(missing, dialect));
      }
    expect(await everything()).toEqual(before);
  });

  test.each(REFUSED)('refused: %s', async (text) => {
    const before = await everything();
    const { code, error } = await user.ask(text);
    expect(code).not.toBe(0);
    if (!HIDDEN.test(text)) expect(error).not.toMatch(HIDDEN);
    expect(await everything()).toEqual(before);
  });

  const systemTables = [
    ...Object.keys({
      ...catalogTables,
      ...cardinalityTables,
      ...clusterTables,
      ...standardTables,
      ...recordedTables,
      ...addedTables,
    })
      .filter((name) => !name.startsWith(STANDARD_PREFIX))
      .map((name) => `information_schema.${name}`),
    ...Object.keys({ ...performanceTables, ...addedPerformanceTables }).map(
      (name) => `performance_schema.${name}`,
    ),
  ];

  test.each([...HARMLESS, ...LISTS, ...systemTables.map((name) => `select * from ${name}`)])(
    'shows nothing of others: %s',
    async (text) => {
      for (const dialect of [3, 3.3] as const)
        expect(JSON.stringify(await user.ask(text, dialect))).not.toMatch(HIDDEN);
    },
  );

  test("nor does any table of PostgreSQL's catalog", async () => {
    const { client } = await logIn(dnode, 'u', PASSWORD, { database: 'd' });
    const names = [
      ...catalogNames(),
      ...Object.keys(STANDARD_VIEWS).map((name) => `information_schema.${name}`),
    ];
    for (const name of names)
      expect(JSON.stringify((await client.query(`select * from ${name}`)).rows), name).not.toMatch(
        HIDDEN,
      );
    expect((await client.query("select to_regclass('d.hidden_normal') as oid")).rows).toEqual([
      { oid: null },
    ]);
  });
});

type Write = (login: Login, db: string, host: string, seconds: number) => Promise<unknown>;

const posting =
  (
    pathOf: (db: string) => string,
    bodyOf: (host: string, seconds: number) => string | object,
  ): Write =>
  (login, db, host, seconds) => {
    const body = bodyOf(host, seconds);
    return login.post(
      pathOf(db),
      typeof body === 'string' ? body : JSON.stringify(body),
      JSON_TYPE,
    );
  };
const line = (host: string, seconds: number) => `p,host=${host} v=1 ${seconds}000000000`;
const tsdbPoint = (host: string, timestamp: number) => ({
  metric: 'p',
  timestamp,
  value: 1,
  tags: { host },
});
const collectdList = (host: string, time: number) => [
  {
    values: [1],
    dsnames: ['value'],
    time,
    host,
    plugin: 'p',
    plugin_instance: '',
    type: 't',
    type_instance: '',
  },
];
function otlpMetrics(host: string, seconds: number): object {
  const attributes = [{ key: 'host', value: { stringValue: host } }];
  const gauge = { dataPoints: [{ timeUnixNano: `${seconds}000000000`, asDouble: 1, attributes }] };
  return { resourceMetrics: [{ scopeMetrics: [{ metrics: [{ name: 'p', gauge }] }] }] };
}

async function overSocket(login: Login, path: string, db: string, action: string, args: object) {
  const socket = await SocketClient.open(dnode.rest, path);
  onTestFinished(() => socket.close());
  await socket.request('conn', { user: login.user, password: login.password, db });
  const { id } = await socket.request(action, args);
  return typeof id === 'number' && id > 0 ? String(await socket.fetch(id)) : '';
}

async function withLibrary({ user: name, password }: Login, database: string) {
  const db = await connect(dnode.rest, {
    user: name,
    password,
    database,
    onWarning: () => undefined,
  });
  onTestFinished(() => db.close());
  return db;
}

const CREATE_P = 'create table if not exists p (ts timestamp, v int) tags (host binary(16))';

const writeRows: Write = async (login, db, host, seconds) => {
  const library = await withLibrary(login, db);
  if (login === root) await library.execute(CREATE_P);
  const writer = await library.writer('p');
  await writer.write({ tbname: host, host, ts: new Date(seconds * 1000), v: 1 });
  // The stored rows are the test.
  await Promise.allSettled([writer.close()]);
};

const importRows: Write = async (login, db, host, seconds) => {
  if (login === root) await root.run(`use ${db}`, CREATE_P.replace(' p ', ` ${db}.p `));
  const { user: name, password } = login;
  const client = new SqlClient({ endPoint: endPoint(dnode), user: name, password, dialect: 3 });
  const set = {
    db,
    supertable: 'p',
    columns: [{ name: 'ts', type: SqlType.TIMESTAMP }],
    tables: [{ name: host, rows: 1, tags: [Buffer.from(host)] }],
    batch: { rows: 1, columns: [f64Vector(Float64Array.of(seconds * 1000))] },
  };
  // The stored rows are the test.
  await Promise.allSettled([client.importRows({ set, isByTags: true, omitted: [] })]);
  await client.close();
};

/** The routes that store points, by a pattern of their paths. Each call writes one for a host. */
const WRITES: readonly (readonly [RegExp, Write])[] = [
  [/^(\/influxdb\/v1)?\/write$/u, posting((db) => `/write?db=${db}`, line)],
  [/^\/api\/v2\/write$/u, posting((db) => `/api/v2/write?bucket=${db}`, line)],
  [
    /^\/(api\/put|opentsdb\/v1\/put\/json\/\*)$/u,
    posting((db) => `/opentsdb/v1/put/json/${db}`, tsdbPoint),
  ],
  [
    /^\/opentsdb\/v1\/put\/telnet\/\*$/u,
    posting(
      (db) => `/opentsdb/v1/put/telnet/${db}`,
      (host, seconds) => `put p ${seconds} 1 host=${host}`,
    ),
  ],
  [/^\/collectd\/v1\/write$/u, posting((db) => `/collectd/v1/write?db=${db}`, collectdList)],
  [/^\/(v1\/metrics|otlp\/\*)$/u, posting((db) => `/v1/metrics?db=${db}`, otlpMetrics)],
  [
    /^\/telegraf(\/\*)?$/u,
    posting(
      (db) => `/telegraf/${db}`,
      (host, seconds) => ({
        name: 'p',
        timestamp: seconds * 1000,
        tags: { host },
        fields: { v: 1 },
      }),
    ),
  ],
  [
    /^\/(api\/v1\/write|prometheus\/v1\/remote_write\/\*)$/u,
    (login, db, host, seconds) =>
      login.remoteWrite(db, 1, { labels: { __name__: 'p', host }, samples: [[1, seconds * 1000]] }),
  ],
  [
    /^\/rest\/schemaless$/u,
    (login, db, host, seconds) =>
      overSocket(login, '/rest/schemaless', db, 'insert', {
        protocol: 1,
        precision: 'ns',
        data: line(host, seconds),
      }),
  ],
  [/^\/rpc\/sql\/(over)?write$/u, writeRows],
  [/^\/rpc\/sql\/import$/u, importRows],
];

const bodyOf = async (reply: Promise<{ text: string }>) => (await reply).text;
const ALL_ROWS = 'select note from d.m';

/** The routes that return rows. Each call reads all of `m`. */
const READS: readonly (readonly [RegExp, () => Promise<unknown>])[] = [
  [/^\/rest(ful)?\/sql(t|utc)?(\/\*)?$/u, () => bodyOf(user.post('/restful/sqlutc', ALL_ROWS))],
  [
    /^\/grafana\/query(\/\*)?$/u,
    () =>
      bodyOf(user.post('/grafana/query', '[{"refId":"A","sql":"select `value`, note from d.m"}]')),
  ],
  [/^(\/influxdb\/v1)?\/query$/u, () => user.influx('d', 'select * from /.*/')],
  [
    /^\/(api\/v1\/read|prometheus\/v1\/remote_read\/\*)$/u,
    () => user.remoteRead('d', ['__name__', '=~', '.+']),
  ],
  [/^\/(ws|rest\/ws|rest\/stmt)$/u, () => overSocket(user, '/ws', 'd', 'query', { sql: ALL_ROWS })],
  [
    /^\/rpc\/sql(\/bound)?$/u,
    async () => (await withLibrary(user, 'd')).query(`${ALL_ROWS} where 1 = ?`, [1]),
  ],
  [
    /^\/rest(ful)?\/subscribe(\/\*)?$/u,
    async () => {
      const rows = await (
        await withLibrary(user, 'd')
      ).subscribe({ topic: 'all_of_m', from: 'earliest' });
      return (await rows[Symbol.asyncIterator]().next()).value.rows;
    },
  ],
  [
    /^\/rest\/tmq$/u,
    async () => {
      const consumer = await TmqClient.subscribe(dnode, {
        group: 'g',
        topics: ['all_of_m'],
        user: 'u',
        password: PASSWORD,
      });
      onTestFinished(() => consumer.close());
      return [...(await consumer.poll(10_000)), ...(await consumer.poll(100))];
    },
  ],
];

/** The routes that need a whole database, or a superuser. */
const CLOSED = ['/pipe/1/*', '/pipe/2/*', '/mqtt/preview'];
/** The routes that tell the cluster's state. */
const STATUS = ['/metrics', '/events'];
/** Logins, health checks, static files, and the answer to an unknown path. */
const WITHOUT_TABLES =
  /^(\/(rest|restful|grafana)(\/login)?(\/\*)?|\/-\/\w+|\/(health|ready|ping|settings|console\/\*|manual(\/\*)?)?|\/rpc\/sql\/hello)$/u;

describe('routes', () => {
  test('every one has a case', () => {
    const sockets = webSocketRoutes(undefined as never, dnode.clock).map(({ path }) => path);
    const patterns = [WITHOUT_TABLES, ...[...WRITES, ...READS].map(([pattern]) => pattern)];
    const isCovered = (url: string): boolean =>
      [...CLOSED, ...STATUS].includes(url) || patterns.some((pattern) => pattern.test(url));
    expect(routes.size).toBeGreaterThan(WRITES.length + READS.length);
    expect([...routes, ...sockets].filter((url) => !isCovered(url))).toEqual([]);
  });

  test.each(READS)('%s returns only permitted rows', async (_pattern, read) => {
    const text = JSON.stringify(await read());
    expect(text).toMatch(/visible|mine/u);
    expect(text).not.toMatch(HIDDEN);
  });

  test.each(WRITES.map(([pattern, write], at) => [pattern, write, `w${at}`] as const))(
    '%s stores only permitted rows',
    async (_pattern, write, db) => {
      await root.run(`create database ${db}`);
      await write(root, db, 'theirs', T);
      const [supertable] = await root.names(`show ${db}.stables`);
      const table = `${db}.${supertable}`;
      const host = (await root.names(`describe ${table}`)).find((name) => /host$/u.test(name));
      const writer = await createUser(dnode, db, `insert on ${table} with ${host} = 'mine'`);
      for (const name of ['theirs', 'new', 'mine']) await write(writer, db, name, T + 1);
      expect(
        await root.column(`select ${host} from ${table} where _c0 > 0 and tbname <> ''`),
      ).toEqual(['mine', 'theirs']);
      expect(await root.run(`select count(*) from ${table}`)).toEqual([[2]]);
      expect(await root.run(`show ${db}.tables`)).toHaveLength(2);
    },
  );

  test.each(CLOSED)('%s refuses the user', async (url) => {
    const body = "create source s from broker topic 'a' into d.m";
    for (const call of Object.keys(targetCalls))
      expect((await user.post(`${url.replace('*', call)}?db=d`, body)).text).toContain(
        'Insufficient privilege',
      );
  });

  test.each(STATUS)('%s names nothing of others', async (url) => {
    const stop = new AbortController();
    const headers = {
      authorization: `Basic ${btoa(`u:${PASSWORD}`)}`,
      'x-forwarded-for': '10.0.0.9',
    };
    const response = await fetch(dnode.rest + url, { headers, signal: stop.signal });
    let text = '';
    for await (const chunk of response.body!) {
      text += Buffer.from(chunk).toString();
      if (url === '/events' && text.includes('\n')) break;
    }
    stop.abort();
    expect(text).not.toBe('');
    // The figures of a vnode include all its tables.
    expect(text).not.toMatch(/"vgId"|^tdnode_vnode_rows\{/mu);
    expect(text).not.toMatch(HIDDEN);
  });
});
