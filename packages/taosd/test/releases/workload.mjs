// What generate.mjs has a release write and read back: every type and precision, deletes, schema changes, users and a
// continuous query. Timestamps are fixed and `keep` is a hundred years, so that retention never removes a row.

/** taos.cfg of every dnode: two vgroups per database. */
export const SETTINGS = {
  timezone: 'UTC',
  charset: 'UTF-8',
  monitor: 0,
  telemetryReporting: 0,
  minTablesPerVnode: 4,
  tableIncStepPerVnode: 4,
  maxVgroupsPerDb: 2,
};

const START_MS = Date.UTC(2024, 0, 1);
const HOUR_MS = 3_600_000;
const TABLES = 6;
const TYPES = [
  'bool',
  'tinyint',
  'smallint',
  'int',
  'bigint',
  'float',
  'double',
  'binary(24)',
  'nchar(12)',
  'tinyint unsigned',
  'smallint unsigned',
  'int unsigned',
  'bigint unsigned',
];
const EXTREMES =
  "true,-127,-32767,-2147483647,-9223372036854775807,-16777216,1e300,'','',254,65534,4294967294,18446744073709551614";
const PRECISIONS = {
  millis: { options: "precision 'ms' days 5 cachelast 1", ticksPerMs: 1n },
  micros: { options: "precision 'us' update 1 comp 1", ticksPerMs: 1000n },
  nanos: { options: "precision 'ns' comp 0 wal 2", ticksPerMs: 1_000_000n },
};

export const DATABASES = [...Object.keys(PRECISIONS), 'events'];

const range = (length) => Array.from({ length }, (_, i) => i);
const declared = (prefix) => TYPES.map((type, i) => `${prefix}${i} ${type}`).join();

/** One value of each type; some rows are all NULL, some all extremes. */
function values(i) {
  if (i % 17 === 3) return TYPES.map(() => 'null').join();
  if (i % 17 === 5) return EXTREMES;
  const signed = [i % 100, i, i * 7, 2n ** 53n + BigInt(i)];
  const texts = [`'it\\'s ${i % 9}'`, `'温度é${i % 5}'`];
  return [i % 2 === 0, ...signed, i / 4, i / 8, ...texts, i % 200, i, i, i].join();
}

function* dataStatements(db, round, replication) {
  const { options, ticksPerMs } = PRECISIONS[db];
  const at = (hour, ms = round * 1000) =>
    BigInt(START_MS + hour * HOUR_MS + ms) * ticksPerMs + (ticksPerMs > 1n ? 7n : 0n);
  if (round === 0) {
    yield `create database ${db} ${options} keep 36500 cache 1 blocks 3 ${replication}`;
    yield `create table ${db}.s (ts timestamp, ${declared('c')}, t2 timestamp) tags (${declared('g')})`;
    yield `create table ${db}.altered (ts timestamp, a int, b binary(4), c double) tags (x int, y binary(4), f float)`;
  }
  for (const table of range(TABLES)) {
    const hours = range(table === 0 ? 60 : 6).map((i) => i * 5);
    const rows = hours.reverse().map((i) => `(${at(i)},${values(i + round)},${at(i + 1)})`);
    yield `insert into ${db}.t${table} using ${db}.s tags (${values(table)}) values ${rows.join('')}`;
  }
  yield `insert into ${db}.t1 (ts, c3) values (${at(0, 0)}, ${round - 5})`;
  yield `delete from ${db}.t0 where ts >= ${at(50 + round * 100)} and ts < ${at(80 + round * 100)}`;
  yield `insert into ${db}.a${round} (ts,a,b,c) using ${db}.altered (x,y,f) tags (${round},'y',0.5) values (${at(1)},1,'b',2)`;
  yield `alter table ${db}.altered add column n${round} nchar(4)`;
  yield `alter table ${db}.altered drop column c`;
  yield `alter table ${db}.altered add column c int`;
  yield `alter table ${db}.altered modify column b binary(${10 + round})`;
  yield `alter table ${db}.altered add tag z${round} int`;
  yield `alter table ${db}.altered change tag z${round} w${round}`;
  yield `alter table ${db}.a0 set tag w${round} = 9`;
  yield `insert into ${db}.a0 (ts,b,c,n${round}) values (${at(2)},'longer',3,'新')`;
  yield `create table ${db}.p${round} (ts timestamp, v int)`;
  yield `insert into ${db}.p${round} values (${at(1)},1)`;
  yield `drop table ${db}.p${round}`;
  yield `create table ${db}.p${round} (ts timestamp, v binary(4))`;
  yield `insert into ${db}.p${round} values (${at(2)},'new')`;
  yield `alter database ${db} keep ${36_400 + round}`;
}

/** The statements of round 0 or 1 for a cluster of `dnodes`. */
export function* statementsOf(round, dnodes) {
  const replication = `replica ${dnodes} quorum ${Math.min(dnodes, 2)}`;
  for (const db of Object.keys(PRECISIONS)) yield* dataStatements(db, round, replication);
  if (round === 0) {
    yield `create database events keep 36500 cache 1 blocks 3 ${replication}`;
    yield 'create table events.raw (ts timestamp, v int)';
    yield 'create table events.sums as select sum(v) from events.raw interval(1s)';
  }
  yield `insert into events.raw values (${START_MS + round * HOUR_MS}, 1)`;
  yield `create user writer${round} pass 'write-${round}'`;
  yield `create user reader${round} pass 'replaced'`;
  yield `alter user reader${round} pass 'read-${round}'`;
  yield `alter user reader${round} privilege read`;
  yield `create user dropped${round} pass 'dropped'`;
  yield `drop user dropped${round}`;
  yield `create database dropped${round}`;
  yield `create table dropped${round}.t (ts timestamp, v int)`;
  yield `drop database dropped${round}`;
}

/** Queries that read every row, tag and schema, and that use block statistics and the last-row cache. */
export const QUERIES = [
  ...Object.keys(PRECISIONS).flatMap((db) => [
    ...range(TABLES).flatMap((table) => [
      `select * from ${db}.t${table}`,
      `select tbname, ${TYPES.map((_, i) => `g${i}`).join()} from ${db}.t${table}`,
    ]),
    ...['a0', 'a1', 'p0', 'p1'].map((table) => `select * from ${db}.${table}`),
    ...['a0', 'a1'].map((table) => `select x, y, f, w0, w1 from ${db}.${table}`),
    `describe ${db}.s`,
    `describe ${db}.altered`,
    `select count(*), count(c7), sum(c3), min(c4), max(c12), max(c6) from ${db}.s`,
    ...['first', 'last', 'last_row'].map((name) => `select ${name}(*) from ${db}.t0`),
    `select count(*), sum(c2), avg(c1) from ${db}.s interval(7d)`,
    ...[
      "c8 = '温度é2'",
      "c7 like '%s 3'",
      'c7 is null',
      'c3 > 1000',
      "g8 = '温度é2'",
      'g5 = 0.25',
    ].map((condition) => `select count(*) from ${db}.s where ${condition}`),
    `select count(*) from ${db}.s group by g1`,
    `select count(c) from ${db}.altered`,
  ]),
  'select * from events.raw',
];

/** taos.cfg of the scenarios `features` and `transfers`, besides `backupTarget`. */
export const FEATURE_SETTINGS = { backupWal: 1, backupWalInterval: 1 };

/** The statements of round 0 or 1 for what is stored since 0.2.0. Each round has objects of its own. */
export function* featureStatementsOf(round) {
  const db = `f${round}`;
  const insert = (ms) =>
    range(8).map(
      (i) =>
        `insert into ${db}.t${i} using ${db}.m tags (${i}) values (${START_MS + ms}, ${ms + i}, '\\x0${i}ff')`,
    );
  yield `create database ${db} keep 36500 cache 1 blocks 3 future 10 wal_retention_period 7200`;
  yield `create table ${db}.m (ts timestamp, v int, b varbinary(8)) tags (g int) keep 36400`;
  yield `create table ${db}.j (ts timestamp, v int) tags (info json)`;
  yield `insert into ${db}.j1 using ${db}.j tags ('{"site": "北"}') values (${START_MS}, 1)`;
  yield `create topic rows${round} as select v from ${db}.m`;
  yield `create topic all${round} as database ${db}`;
  yield* insert(0);
  yield `backup database ${db}`;
  yield `create stream sums${round} watermark 1s fill_history 1 into ${db}.sums as select _wstart, sum(v) from ${db}.m interval(1000d)`;
  yield `create alert high${round} every 1s labels (severity 'page') as select tbname, max(v) from ${db}.m where g = 7 partition by tbname having max(v) > 5`;
  yield `create alert pending${round} every 1s for 365d as no data from ${db}.j for 1m`;
  yield `alter database ${db} vgroups 3`;
  yield* insert(100);
  yield `create table ${db}.dropped (ts timestamp, v int)`;
  yield `insert into ${db}.dropped values (${START_MS}, 42)`;
  yield `drop table ${db}.dropped`;
  yield `drop table ${db}.t3`;
  yield `create database gone${round} keep 36500 cache 1 blocks 3`;
  yield `create table gone${round}.t (ts timestamp, v int)`;
  yield `insert into gone${round}.t values (${START_MS}, 43)`;
  yield `drop database gone${round}`;
  yield `create user viewer${round} pass 'view-${round}'`;
  yield `revoke all on *.* from viewer${round}`;
  yield `grant read on ${db}.* to viewer${round}`;
  yield `alter user viewer${round} dialect 3`;
  yield `create token token${round} from user viewer${round}`;
}

/** The rows of a round's topic: 8 tables of 2 rows, less a dropped table. */
export const CONSUMED_ROWS = 14;

/** The row that a round writes after its consumer has committed and its resume token was taken. */
export const unreadRowOf = (round) =>
  `insert into f${round}.t0 values (${START_MS + 200}, 200, null)`;

/** Queries on those objects whose results do not depend on the time. */
export const FEATURE_QUERIES = [
  ...[0, 1].flatMap((round) => [
    `select tbname, * from f${round}.m order by ts, g`,
    `select tbname, * from f${round}.j`,
    `show create database f${round}`,
    `show create table f${round}.m`,
    `show create user viewer${round}`,
  ]),
  'show topics',
  'show dropped',
  'show user privileges',
  'show alert states',
  'select alert_name, db_name, `user`, `sql`, interval_ms, for_ms, firing, pending from information_schema.ins_alerts',
];

/** The key of the backups in the scenario `transfers`. */
export const BACKUP_KEY = '0123456789abcdef'.repeat(4);

/**
 * The statements of round 0 or 1 for what is stored since 0.3.0, in dialect 3. The pipe leads to
 * another database of the same server, so that one fixture has the state of both ends.
 */
export function* transferStatementsOf(round) {
  const db = `plant${round}`;
  for (const name of [db, `centre${round}`])
    yield `create database ${name} keep 36500 cache 1 blocks 3`;
  yield `create table ${db}.m (ts timestamp, v int) tags (built timestamp) comment 'meters'`;
  for (const v of [1, 2, 3])
    yield `insert into ${db}.t using ${db}.m tags (${START_MS}) values (${START_MS + v}, ${v})`;
  yield `create view ${db}.tens as select v from ${db}.m`;
  yield `create or replace view ${db}.tens as select v * 10 as v from ${db}.m`;
  yield `create view ${db}.dropped as select v from ${db}.m`;
  yield `drop view ${db}.dropped`;
  yield `create user analyst${round} pass 'scram-${round}'`;
  for (const name of [`sensors${round}`, 'dropped'])
    yield `create source ${name} from hall topic '${name}/{device}' into ${db}.readings`;
  yield 'drop source dropped';
  yield `create pipe up${round} from database ${db} to self.centre${round} tag site 'north' with deletes`;
}

/** Follows once the pipe has caught up. It leaves a delete and a row that neither the pipe's target nor the backup has. */
export function* pendingStatementsOf(round) {
  yield `pause pipe up${round}`;
  yield 'backup cluster';
  yield `delete from plant${round}.t where ts = ${START_MS + 1}`;
  yield `insert into plant${round}.t values (${START_MS + 4}, 4)`;
}

/** Queries on those objects whose results do not depend on the time. */
export const TRANSFER_QUERIES = [
  ...[0, 1].flatMap((round) => [
    `select * from plant${round}.m`,
    `select * from plant${round}.readings`,
    `select * from plant${round}.tens`,
    `select tbname, * from centre${round}.m`,
    `show create table plant${round}.m`,
    `show create view plant${round}.tens`,
    `show create user analyst${round}`,
  ]),
  'show statements',
];

/** The start of the day that began `days` days before today. Raw rows must expire, so these times are not fixed. */
const daysAgo = (days) => (Math.floor(Date.now() / (24 * HOUR_MS)) - days) * 24 * HOUR_MS;

/**
 * The statements of round 0 or 1 for what is stored since 0.4.0, in dialect 3. The first backup
 * precedes the corrections, so that the WAL archive has them.
 */
export function* correctionStatementsOf(round) {
  const db = `grid${round}`;
  yield `create database draft${round} keep 36500 cache 1 blocks 3 vgroups 2`;
  yield `create table draft${round}.old (ts timestamp, v int) tags (g int)`;
  for (const v of [1, 2, 3, 4])
    yield `insert into draft${round}.t${v % 2} using draft${round}.old tags (${v % 2}) values (${START_MS + v}, ${v})`;
  yield `alter database draft${round} rename to ${db}`;
  yield `backup database ${db}`;
  yield `alter stable ${db}.old rename to m`;
  yield `alter table ${db}.t0 rename to even`;
  yield `alter stable ${db}.m modify column v bigint`;
  yield `update ${db}.m set v = 10 where v = 1`;
  yield `delete from ${db}.m where v = 2`;
  yield `insert or replace into ${db}.t1 values (${START_MS + 3}, 5000000000)`;
  yield `alter database ${db} update 2`;
  yield `create table ${db}.trial (ts timestamp, v int) ttl 30000`;

  yield `create table ${db}.power (ts timestamp, v int) tags (g int)`;
  yield `insert into ${db}.p using ${db}.power tags (1) values (${daysAgo(100)}, 10) (${daysAgo(50)}, 20) (${daysAgo(2)}, 60)`;
  yield `create tsma hourly on ${db}.power function(sum(v), max(v)) interval(1h) keep 36500`;
  yield `create recursive tsma daily on ${db}.hourly interval(1d) keep 36500`;
  yield `alter stable ${db}.power keep 30`;

  yield `create database centre${round} keep 36500 cache 1 blocks 3`;
  yield `create pipe up${round} from stable ${db}.m to self.centre${round} tag site 'north' with deletes`;
  yield `create token plant${round} from user sender for inflow into centre${round} prefix 'south_'`;
  yield `create source sensors${round} from hall topic 'sensors${round}/{device}' into ${db}.readings`;
  yield round === 0 ? 'alter cluster repairDelay 1234' : 'alter cluster offlineThreshold 4321';
}

/** Queries on those objects whose results do not depend on the time. */
export const CORRECTION_QUERIES = [
  ...[0, 1].flatMap((round) => [
    `select tbname, * from grid${round}.m order by ts`,
    `select tbname, * from centre${round}.m order by ts`,
    `select * from grid${round}.power`,
    `select sum(v), max(v) from grid${round}.power interval(1h)`,
    `select sum(v), max(v) from grid${round}.power interval(1d)`,
    `show create table grid${round}.m`,
    `show create table grid${round}.trial`,
    `show create database grid${round}`,
  ]),
  "select ts, source, payload, reason from mqtt_log.rejected where mqtt_topic like '%pump' order by ts",
  'show statements',
];

/** The values that earlier releases reserve for NULL, by type. */
const INTEGER_EXTREMES = {
  tinyint: -128,
  smallint: -32_768,
  int: -(2 ** 31),
  'tinyint unsigned': 255,
  'smallint unsigned': 65_535,
  'int unsigned': 2 ** 32 - 1,
};

/** Leaves one pending change of each kind. */
function* undoableStatements(db) {
  yield `create database ${db} keep 36500 cache 1 blocks 3`;
  yield `create table ${db}.m (ts timestamp, v int, note varchar(8)) tags (g int, site varchar(8))`;
  for (const v of [1, 2, 3, 4])
    yield `insert into ${db}.t using ${db}.m tags (1, 'north') values (${START_MS + v}, ${v}, 'n${v}')`;
  // After its first million values, a delete keeps whole files instead of rows.
  const columns = range(100).map((i) => `c${i} int`);
  yield `create table ${db}.wide (ts timestamp, ${columns.join()})`;
  for (const part of range(15)) {
    const rows = range(1000).map((i) => `(${START_MS + part * 1000 + i}${',1'.repeat(100)})`);
    yield `insert into ${db}.wide values ${rows.join('')}`;
  }
  yield `flush database ${db}`;
  yield `delete from ${db}.wide where ts > ${START_MS}`;
  yield `delete from ${db}.m where ts <= ${START_MS + 1}`;
  yield `delete from ${db}.m where v = 2`;
  yield `update ${db}.m set v = 30 where v = 3`;
  yield `update ${db}.m set g = 2 where g = 1`;
  yield `alter stable ${db}.m drop column note`;
  yield `alter stable ${db}.m drop tag site`;
}

/** Grants by tag, a view with a subquery, and named streams. The last statement returns a token. */
function* tenantStatements(db, round) {
  yield `create database ${db} keep 36500 cache 1 blocks 3`;
  yield `create table ${db}.m (ts timestamp, v int) tags (g int, site varchar(8))`;
  for (const [i, site] of ['North', 'south'].entries())
    yield `insert into ${db}.t${i} using ${db}.m tags (${i}, '${site}') values (${START_MS}, ${i + 1}) (${START_MS + HOUR_MS}, ${i + 11})`;
  yield `create view ${db}.others as select v from ${db}.m where v not in (select v from ${db}.m -- it's one site\n where site = 'North')`;
  yield `create stream by_site${round} trigger at_once fill_history 1 into ${db}.totals (t, v) tags (place varchar(8)) subtable(concat('total_', place)) as select _wstart, sum(v) from ${db}.m partition by site as place interval(1d)`;
  yield `create stream visits${round} trigger max_delay 5s fill_history 1 into ${db}.visits as select _wstart, sum(v) as v from ${db}.m partition by tbname session(ts, 40m)`;
  yield `create index sites${round} on ${db}.m (site)`;
  yield `create user tenant${round} pass 'tenant-${round}' privilege none`;
  yield `alter user tenant${round} dialect 3.3`;
  yield `grant read on ${db}.m with site = 'North' to tenant${round}`;
  yield `grant read on ${db}.others to tenant${round}`;
  yield `grant insert on ${db}.m with site in ('North', 'east') to tenant${round}`;
  yield `create token device${round} from user tenant${round} for insert on ${db}.m with g = 0`;
}

/** Irregular nanoseconds, which segment format 3 encodes, and extremes in files, tags and the WAL. */
function* exactStatements(db) {
  const fields = (prefix) =>
    Object.keys(INTEGER_EXTREMES).map((type, i) => `${prefix}${i} ${type}`);
  const extremes = Object.values(INTEGER_EXTREMES);
  const cells = [extremes, extremes.map(() => 'null'), extremes.map(() => 1)];
  const row = (i) =>
    `(${BigInt(START_MS) * 1_000_000n + BigInt(i ** 3 + i)}, ${cells[i % 3].join()})`;
  yield `create database ${db} precision 'ns' keep 36500 cache 1 blocks 3`;
  yield `create table ${db}.m (ts timestamp, ${fields('c').join()}) tags (${fields('g').join()})`;
  yield `insert into ${db}.t using ${db}.m tags (${extremes.join()}) values ${range(300).map(row).join('')}`;
  yield `flush database ${db}`;
  yield `insert into ${db}.t values ${row(300)}`;
}

/** The statements of round 0 or 1 for what is stored since 0.5.0, in dialect 3. The last returns a token. */
export function* undoStatementsOf(round) {
  yield* undoableStatements(`slips${round}`);
  yield* exactStatements(`exact${round}`);
  yield* tenantStatements(`shared${round}`, round);
}

/** A row for the table whose WAL is trimmed before it gets a topic. */
export const agedRowOf = (round, v) => `insert into aged${round}.t values (${START_MS + v}, ${v})`;

/** Queries on those objects whose results do not depend on the time. */
export const UNDO_QUERIES = [
  ...[0, 1].flatMap((round) => [
    `select * from slips${round}.m`,
    `select count(*) from slips${round}.wide`,
    `select * from exact${round}.m`,
    `select count(c0), min(c0), min(c1), sum(c2), max(c3), max(c4), max(c5) from exact${round}.m`,
    `select last_row(*) from exact${round}.t`,
    `select count(*) from exact${round}.m where c0 = -128 and g5 = 4294967295`,
    `select v from shared${round}.others order by v`,
    `select tbname, * from shared${round}.totals order by v`,
    `select tbname, * from shared${round}.visits order by v`,
    `show indexes from shared${round}.m`,
    `show create user tenant${round}`,
  ]),
  'show user privileges',
  'show dropped',
];

/** Twelve tables in three vgroups. Table `t<i>` has the value `i`, and at first the tag `i`. */
function* taggedStatements(db) {
  yield `create database ${db} keep 36500 cache 1 blocks 3 vgroups 3`;
  yield `create table ${db}.m (ts timestamp, v int) tags (g int, site varchar(8))`;
  for (const i of range(12))
    yield `insert into ${db}.t${i} using ${db}.m tags (${i}, 'site${i % 2}') values (${START_MS}, ${i})`;
  yield `alter table ${db}.t0 set tag g = 100`;
  yield `update ${db}.m set g = 101 where g = 1`;
}

/** A delete that links its segment file, which the compaction then replaces with an extract. */
function* extractStatements(db) {
  const columns = range(100).map((i) => `c${i} int`);
  yield `create database ${db} keep 36500`;
  yield `create table ${db}.wide (ts timestamp, ${columns.join()})`;
  for (const part of range(25)) {
    const rows = range(1000).map((i) => `(${START_MS + part * 1000 + i}${',1'.repeat(100)})`);
    yield `insert into ${db}.wide values ${rows.join('')}`;
  }
  yield `flush database ${db}`;
  yield `delete from ${db}.wide where ts < ${START_MS + 15_000}`;
  yield `flush database ${db}`;
  yield `compact database ${db}`;
}

/** A locked supertable, a view with its reader's rights, a batch of dropped tables, and a limited user. */
function* serviceStatements(db, round) {
  yield `create database ${db} keep 36500 cache 1 blocks 3`;
  yield `create table ${db}.m (ts timestamp, v int) tags (customer varchar(8)) schema_lock 1`;
  for (const [i, customer] of ['south', 'gone', 'gone'].entries())
    yield `insert into ${db}.t${i} using ${db}.m tags ('${customer}') values (${START_MS}, ${i + 1})`;
  yield `drop tables from ${db}.m where customer = 'gone'`;
  yield `create view ${db}.own sql security invoker as select v from ${db}.m`;
  yield `create user north${round} pass 'north-${round}' privilege none max_tables 2`;
  yield `grant read, insert on ${db}.m with customer = 'north' to north${round}`;
  yield `grant read on ${db}.own to north${round}`;
}

/** The statements of round 0 or 1 for what is stored since 0.6.0, in dialect 3. */
export function* customerStatementsOf(round) {
  yield* taggedStatements(`tagged${round}`);
  yield* extractStatements(`extracted${round}`);
  yield* serviceStatements(`service${round}`, round);
}

/** What a round's limited user runs. It takes one of that user's two tables. */
export const customerRowOf = (round) =>
  `insert into service${round}.n0 using service${round}.m tags ('north') values (${START_MS}, 10)`;

/** Queries on those objects whose results do not depend on the time. */
export const CUSTOMER_QUERIES = [
  ...[0, 1].flatMap((round) => [
    ...[...range(12), 100, 101, 102].map((g) => `select v from tagged${round}.m where g = ${g}`),
    `select count(*) from tagged${round}.m where site = 'site1'`,
    `select count(*) from extracted${round}.wide`,
    `select v from service${round}.own order by v`,
    `show create table service${round}.m`,
    `show create view service${round}.own`,
    `show create user north${round}`,
  ]),
  'show user privileges',
];

/** A label whose name is too long for a tag. */
export const LONG_LABEL = `annotation_${'x'.repeat(60)}`;

/** Names of this length fill a file of pages with few tables, and compress well. */
export const PAGED_PREFIX = 'p'.repeat(180);
/** A checkpoint has files of pages only if they take 1 MiB together. */
const PAGED_TABLES = 5200;
const TABLES_PER_STATEMENT = 1300;

/** Round 0 fills a file of pages, and round 1 changes those pages only in the WAL. */
function* pagedStatements(round) {
  if (round === 0) {
    yield 'create database paged keep 36500 cache 1 blocks 3 vgroups 1';
    yield 'create table paged.m (ts timestamp, v int) tags (g int)';
    const tables = range(PAGED_TABLES).map(
      (i) => `paged.${PAGED_PREFIX}${i} using paged.m tags (0)`,
    );
    for (let from = 0; from < PAGED_TABLES; from += TABLES_PER_STATEMENT)
      yield `create table ${tables.slice(from, from + TABLES_PER_STATEMENT).join(' ')}`;
  }
  yield `insert into paged.${PAGED_PREFIX}${round} values (${START_MS}, ${round})`;
  yield `drop table paged.${PAGED_PREFIX}${round}`;
  yield `insert into paged.t${round} using paged.m tags (1) values (${START_MS}, ${round + 10})`;
}

/** A row of about 1 kB. It repeats a character, which keeps the fixture small. */
export const sizedRowOf = (v) => `(${START_MS + v * 1000}, ${v}, '${String(v).padEnd(1000, '.')}')`;

/** Without compression, these rows take one and a half times the limit. */
function* sizedStatements(db) {
  yield `create database ${db} keep 36500 cache 1 blocks 3 vgroups 1 comp 0 max_size 1MB`;
  yield `create table ${db}.t (ts timestamp, v int, note varchar(1000))`;
  for (const part of range(15)) {
    const rows = range(100).map((i) => sizedRowOf(part * 100 + i));
    yield `insert into ${db}.t values ${rows.join('')}`;
  }
  yield `flush database ${db}`;
}

/** Strings with shared beginnings, which segment format 4 sorts. */
function* sortedStatements(db) {
  const path = (i) => (i % 10 === 0 ? 'null' : `'/plant/hall/é${(i * 7) % 50}'`);
  const rows = range(500).map((i) => `(${START_MS + i}, ${path(i)}, ${path(i + 1)})`);
  yield `create database ${db} keep 36500 cache 1 blocks 3 vgroups 1`;
  yield `create table ${db}.t (ts timestamp, path varchar(24), name nchar(24))`;
  yield `insert into ${db}.t values ${rows.join('')}`;
  yield `flush database ${db}`;
}

/** The statements of round 0 or 1 for what is stored since 0.7.0, in dialect 3. */
export function* limitStatementsOf(round) {
  yield* pagedStatements(round);
  yield* sizedStatements(`sized${round}`);
  yield* sortedStatements(`sorted${round}`);
  yield `create database metrics${round} keep 36500 cache 1 blocks 3 vgroups 1`;
}

/** The labels of the series that remote write sends. Only the last one's all fit tags. */
export const LABELS = [
  { __name__: 'restarts', pod: 'a', [LONG_LABEL]: 'File' },
  { __name__: 'restarts', pod: 'b', query: 'q'.repeat(4001) },
  { __name__: 'restarts', pod: 'c', query: 'short' },
];

/** Those series for remote write, each with a sample at every one of these numbers, which is also its value. */
export const seriesOf = (labels, ...values) =>
  labels.map((one) => ({ labels: one, samples: values.map((v) => [v, START_MS + v]) }));

/** Queries on those objects whose results do not depend on the time. */
export const LIMIT_QUERIES = [
  ...[0, 1].flatMap((round) => [
    `select count(*), min(v), max(v), sum(length(note)) from sized${round}.t`,
    `show create database sized${round}`,
    `select path, count(*), min(name) from sorted${round}.t group by path order by path`,
    `select count(*) from sorted${round}.t where path like '%é1%' and name > '/plant/hall/é2'`,
    `select tbname, * from metrics${round}.restarts order by pod, ts`,
  ]),
  'select count(tbname) from paged.m',
  "select count(*) from information_schema.ins_tables where db_name = 'paged'",
  'select tbname, v from paged.m order by v',
];
