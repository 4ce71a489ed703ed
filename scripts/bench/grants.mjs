// Times the queries of users with a grant by tag, beside root's with the same condition.
//   npm run bench -- grants [--users 1000] [--tables 100000] [--runs 600]
import assert from 'node:assert/strict';
import { readFlags } from './flags.mjs';
import { DB, startServer } from './own-server.mjs';

const flags = readFlags({ users: 1000, tables: 100_000, runs: 600, port: 0 });
const ROWS_PER_TABLE = 10;
const TABLES_PER_INSERT = 1000;
/** These many users take turns, since a first login costs a password hash. */
const ACTIVE_USERS = 50;
const START = Date.now() - ROWS_PER_TABLE * 60_000;
/** Root gets the user's condition in place of `where true`. `@` is a table of the user's. */
const QUERIES = {
  'an aggregate': 'select count(*), avg(v) from m where true',
  'a chart': `select _wstart, avg(v) from m where true and ts >= ${START} interval(2m)`,
  'latest values': 'select tbname, last_row(v) from m where true partition by tbname order by 1',
  'the list of devices': 'select tags tbname from m where true order by 1',
  'the rows of one table': 'select * from @ where true',
};

const own = await startServer({ port: flags.port, settings: { maxSQLLength: 1_048_576 } });

async function fill() {
  await own.sql(`create database ${DB}`);
  await own.rows('create table m (ts timestamp, v int) tags (customer binary(16))');
  const rows = Array.from({ length: ROWS_PER_TABLE }, (_, i) => `(${START + i * 60_000},${i})`);
  const partOf = (table) =>
    `t${table} using m tags ('c${table % flags.users}') values ${rows.join('')}`;
  for (let from = 0; from < flags.tables; from += TABLES_PER_INSERT) {
    const length = Math.min(TABLES_PER_INSERT, flags.tables - from);
    await own.rows(`insert into ${Array.from({ length }, (_, i) => partOf(from + i)).join(' ')}`);
  }
  await own.sql(`flush database ${DB}`);
}

/** All get the hash of the first one's password, which is much faster than a hash each. */
async function createUsers() {
  await own.rows("create user first pass 'secret' privilege none");
  const [hash] = /\$scrypt[^']+/u.exec(String(await own.rows('show create user first')));
  for (let user = 0; user < flags.users; user++) {
    await own.rows(`create user c${user} pass '${hash}' privilege none`);
    await own.rows(`grant read on ${DB}.m with customer = 'c${user}' to c${user}`);
  }
}

async function timed(login, sql) {
  const headers = { authorization: `Basic ${btoa(login)}` };
  const request = { method: 'POST', path: `/rest/sqlt/${DB}?dialect=3`, headers, body: sql };
  const startedAt = performance.now();
  const { data, desc } = await (await own.pool.request(request)).body.json();
  assert.ok(data?.length > 0, `${sql}: ${desc}`);
  return { ms: performance.now() - startedAt, data };
}

const median = (times) => times.toSorted((a, b) => a - b)[times.length >> 1];

/** The user and root take turns, so that noise hits both. */
async function compare(query, runs) {
  const times = { user: [], root: [] };
  for (let run = 0; run < runs; run++) {
    const user = (run * 7) % Math.min(ACTIVE_USERS, flags.users);
    const sql = query.replace('@', `t${user}`);
    const asUser = () =>
      timed(`c${user}:secret`, sql.replace(/ where true(?! and)|true and /u, ' '));
    const asRoot = () => timed('root:taosdata', sql.replace('true', `customer = 'c${user}'`));
    const isUserFirst = run % 2 === 0;
    const first = await (isUserFirst ? asUser : asRoot)();
    const second = await (isUserFirst ? asRoot : asUser)();
    assert.deepEqual(first.data, second.data);
    times.user.push((isUserFirst ? first : second).ms);
    times.root.push((isUserFirst ? second : first).ms);
  }
  return { user: median(times.user), root: median(times.root) };
}

await fill();
await createUsers();
for (const [name, query] of Object.entries(QUERIES)) {
  await compare(query, flags.runs / 2);
  const { user, root } = await compare(query, flags.runs);
  console.log(
    `${name}: user ${user.toFixed(2)} ms, root ${root.toFixed(2)} ms, ${(user / root).toFixed(2)} times`,
  );
}
