// What generate.mjs has a release store for stored-statements.test.ts: statements whose meaning depends on a rule of an earlier
// release, and records of the mnode that only an earlier release writes.

const START_MS = Date.UTC(2024, 0, 1);
const DAY_MS = 86_400_000;
const NAME_BYTES_MAX = 64;

const range = (length) => Array.from({ length }, (_, i) => i);

/** A round's database that stays, and the one that is dropped. Both have all statements. */
export const databasesOf = (round) => ({ kept: `plant${round}`, dropped: `gone${round}` });

const SHARED_PATH = 'Plant1.Line4.Packaging.Conveyor12.DriveUnit.FrequencyConverter.Motor';
/** Values of a pivot that are too long for a column's name. The first two differ only at their end. */
const POINTS = [
  `${SHARED_PATH}.Temperature`,
  `${SHARED_PATH}.Speed`,
  'Plant2_Line7_Filling_Station3_DosingUnit_PeristalticPump_Outlet_Sensor_Pressure',
];
/** The names that release 0.6.0 gave their columns. */
const FORMER_NAMES = [
  POINTS[0].slice(0, NAME_BYTES_MAX),
  `${POINTS[1].slice(0, NAME_BYTES_MAX - '_1'.length)}_1`,
  POINTS[2].slice(0, NAME_BYTES_MAX),
];
const TEMPERATURE = `\`${FORMER_NAMES[0]}\``;
const SPEED = `\`${FORMER_NAMES[1]}\``;
/** Without quotes, so that it finds its column in lower case. */
const PRESSURE = FORMER_NAMES[2];

/** The name of an alert's value that selects `SPEED` without an alias. */
export const SPEED_ANNOTATION = FORMER_NAMES[1].replaceAll('.', '_');

const pivotOf = (table) =>
  `${table} pivot (max(v) for point in (${POINTS.map((point) => `'${point}'`).join(', ')}) group by device)`;

function* tableStatements(db) {
  yield `create database ${db} keep 36500 cache 1 blocks 3 vgroups 1`;
  yield `create table ${db}.readings (ts timestamp, n int, s varchar(8))`;
  yield `insert into ${db}.readings values (${START_MS}, 5, 'Fan') (${START_MS + DAY_MS}, 7, 'pump')`;
  yield `create table ${db}.points (ts timestamp, v int) tags (device varchar(8), point varchar(100))`;
  for (const [d, device] of ['fan', 'pump'].entries())
    for (const [p, point] of POINTS.entries())
      yield `insert into ${db}.${device}${p} using ${db}.points tags ('${device}', '${point}') values (${START_MS}, ${10 * (d + 1) + p})`;
}

/** Each names a pivot's column as release 0.6.0 did. */
function* pivotStatements(db) {
  const pivot = pivotOf(`${db}.points`);
  yield `create view ${db}.wide as select * from ${pivot}`;
  yield `create view ${db}.picked as select device, ${TEMPERATURE}, ${SPEED}, ${PRESSURE} from ${pivot}`;
  yield `create view ${db}.computed as select device, ${SPEED} + ${PRESSURE} as total from ${pivot} where ${TEMPERATURE} > 15 order by ${SPEED}`;
  yield `create view ${db}.nested as with p as (select * from ${pivot}) select p.device, p.${SPEED} as speed from p where p.${SPEED} = (select max(${SPEED}) from p)`;
  yield `create view ${db}.of_wide as select device, ${SPEED}, ${TEMPERATURE} * 2 as doubled from ${db}.wide`;
  yield `create view ${db}.of_picked as select device, ${SPEED} as speed, ${PRESSURE} as pressure from ${db}.picked`;
  yield `create view ${db}.passed as select * from ${db}.wide`;
  yield `create view ${db}.of_passed as select w.device, w.${PRESSURE} as pressure from ${db}.passed w`;
  yield `create alert ${db}_fast every 1s as select device, ${SPEED} from ${pivot} where ${SPEED} > 100`;
  yield `create alert ${db}_hot every 1s as select device, ${TEMPERATURE} as heat from ${db}.wide where ${TEMPERATURE} > 100`;
}

/** Each would have other results if its number counted days. */
function* tickStatements(db) {
  yield `create view ${db}.eves as select n, cast(ts as date) - ${DAY_MS} as eve from ${db}.readings`;
  yield `create view ${db}.older as select n from ${db}.readings where ts < current_date - ${DAY_MS}`;
}

/** The statements of a round in dialect 3. */
export function* nativeStatementsOf(round) {
  const { kept, dropped } = databasesOf(round);
  for (const db of [kept, dropped]) {
    yield* tableStatements(db);
    yield* pivotStatements(db);
    yield* tickStatements(db);
  }
  yield `create view ${dropped}.of_other as select device, ${SPEED} as speed from ${kept}.wide`;
  if (round > 0)
    yield `create view ${kept}.of_other as select device, ${SPEED} as speed from ${databasesOf(0).kept}.wide`;
}

/**
 * The statements of a PostgreSQL session in `db`. Those in dialect 4 divide integers without
 * rounding, unlike dialect 15, and have functions and casts that dialect 3 lacks or reads otherwise.
 */
export function* postgresStatementsOf(db) {
  yield `create view quoted as select device, "${FORMER_NAMES[1]}" / 2 as half from wide`;
  yield "set postgres_results = '0.3'";
  yield `create view halves as select n / 2 as half, s like 'f%' as is_fan, initcap(s) as title, 'on'::bool as is_on, ts::date + 1 as next_day, extract(day from ts) as day from readings`;
  yield `create stream ${db}_sums trigger at_once fill_history 1 into sums as select _wstart, sum(n / 2) as v from readings where 'on'::bool interval(1d)`;
  yield `create topic ${db}_halves as select n / 2 as half, initcap(s) as title from readings where 'on'::bool`;
  yield `create alert ${db}_high every 1s as select max(n) / 2 as half from readings where 'on'::bool having max(n) > 100`;
}

/** Queries on the views and results in `db`. */
export function statementQueriesOf(db) {
  const pivotViews = ['wide', 'picked', 'computed', 'nested', 'of_wide', 'of_picked', 'of_passed'];
  return [
    ...[...pivotViews, 'quoted'].map((view) => `select * from ${db}.${view} order by device`),
    // These views have given the former name to a column of their own.
    `select ${TEMPERATURE}, ${SPEED}, ${PRESSURE} from ${db}.picked order by device`,
    `select ${SPEED} from ${db}.of_wide order by device`,
    ...(db === databasesOf(0).kept ? [] : [`select * from ${db}.of_other order by device`]),
    `select * from ${db}.eves order by n`,
    `select * from ${db}.older order by n`,
    `select * from ${db}.halves order by half`,
    `select v from ${db}.sums order by v`,
  ];
}

/** Release 0.6.0 tells a vnode of renamed tables in payloads of 10,000, and later ones of 1,000. */
export const RENAMED_CHILDREN = 10_500;
const TABLES_PER_STATEMENT = 500;

/** Undrops a large supertable under a new name. The changes after that are numbered behind its payloads. */
export function* undropStatements() {
  yield 'create database fleet keep 36500 cache 1 blocks 3 vgroups 1';
  yield 'create table fleet.m (ts timestamp, v int) tags (g int)';
  for (const part of range(RENAMED_CHILDREN / TABLES_PER_STATEMENT)) {
    const numbers = range(TABLES_PER_STATEMENT).map((i) => part * TABLES_PER_STATEMENT + i);
    yield `create table ${numbers.map((g) => `fleet.t${g} using fleet.m tags (${g})`).join(' ')}`;
  }
  for (const g of [0, 1, 2, RENAMED_CHILDREN - 1])
    yield `insert into fleet.t${g} values (${START_MS}, ${g})`;
  yield 'drop stable fleet.m';
  yield 'undrop stable fleet.m as returned';
  yield 'drop table fleet.returned_t1';
  yield 'alter table fleet.returned_t2 rename to renamed';
  yield 'alter stable fleet.returned add column w int';
}

/** Queries on the undropped supertable. */
export const UNDROP_QUERIES = [
  'select count(tbname) from fleet.returned',
  'select tbname, * from fleet.returned order by v',
];

/** The tables of the database `tagged`. Table `t<i>` has the tag and the value `i`. */
export const TAGGED_TABLES = 8;

/** Tables in four vgroups, of which release 0.6.0 stores tag sets without `coversFrom`. */
export function* tagSetStatements() {
  yield 'create database tagged keep 36500 cache 1 blocks 3 vgroups 4';
  yield 'create table tagged.m (ts timestamp, v int) tags (g int)';
  for (const i of range(TAGGED_TABLES))
    yield `insert into tagged.t${i} using tagged.m tags (${i}) values (${START_MS}, ${i})`;
}

/** Release 0.5.0 stores this condition without the quotes that later releases put around the tag. */
export const GRANT_CONDITION = 'leading = 1';

/** The statements of a round in dialect 3: a user with grants on both databases. */
export function* grantStatementsOf(round) {
  const { kept, dropped } = databasesOf(round);
  yield `create user tenant${round} pass 'tenant-${round}' privilege none`;
  for (const db of [kept, dropped]) {
    yield `create database ${db} keep 36500 cache 1 blocks 3 vgroups 1`;
    yield `create table ${db}.m (ts timestamp, v int) tags (leading int)`;
    for (const v of [1, 2])
      yield `insert into ${db}.t${v} using ${db}.m tags (${v}) values (${START_MS}, ${v})`;
    yield `grant read on ${db}.m with ${GRANT_CONDITION} to tenant${round}`;
  }
  yield `create token device${round} from user tenant${round} for read on ${kept}.m with ${GRANT_CONDITION}`;
  yield `drop database ${dropped}`;
}
