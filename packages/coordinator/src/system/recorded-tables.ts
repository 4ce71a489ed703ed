/**
 * The system tables of dialect 3.3, which have the columns of TDengine 3.3.6. Each reads the rows of
 * TDnode's table of its name. A column is NULL if TDnode has nothing that corresponds to it.
 */
import { SqlType, typeWidth } from '@tdnode/common';
import { STORED_SQL_BYTES, STREAM_ERROR_CHARACTERS } from '@tdnode/contracts';
import { parsePrintedTableName } from '@tdnode/sql';
import { catalogTables } from './catalog-tables.ts';
import { clusterTables, performanceTables } from './cluster-tables.ts';
import type { Cell, Row, Scan, SystemColumn, SystemTable } from './system-table.ts';
import { bigint, int, text, time } from './system-table.ts';

/** The width of the strings that TDnode's tables do not have. */
const TEXT_BYTES = 256;
const FLOAT_DECIMALS = 5;
const DOUBLE_DECIMALS = 9;
const CACHE_MODELS = ['none', 'last_row', 'last_value', 'both'];
const SYSTEM_DATABASES = ['information_schema', 'performance_schema'];

function typed(type: SqlType): (name: string, from?: string) => SystemColumn {
  return (name, from = name) => ({ name, type, bytes: typeWidth(type), from });
}

const bool = typed(SqlType.BOOL);
const tinyint = typed(SqlType.TINYINT);
const smallint = typed(SqlType.SMALLINT);

/**
 * A column's definition, or only its name. A name stands for the base table's column of that name
 * or, if there is none, for a string column.
 */
type Declared = string | SystemColumn;

interface RecordedTable extends SystemTable {
  readonly pages: (scan: Scan) => AsyncGenerator<Row[]>;
}

function recorded(
  base: SystemTable | undefined,
  declared: readonly Declared[],
  more: (row: Row) => Row = () => ({}),
): RecordedTable {
  const columnNamed = (name: string): SystemColumn =>
    base!.columns.find((column) => column.name === name) ?? text(name, TEXT_BYTES);
  return {
    columns: declared.map((one) => (typeof one === 'string' ? columnNamed(one) : one)),
    async *pages(scan) {
      for await (const page of base!.pages(scan))
        yield Array.from(page, (row) => Object.assign(row, more(row)));
    },
  };
}

function names(list: string): string[] {
  return list.split(' ');
}

/** Only root is shown most options. */
function databaseOptions(row: Row): Row {
  const { days, blocks, cachelast } = row;
  const keep = row['keep0,keep1,keep(D)'];
  return {
    duration: days === undefined ? null : `${days}d`,
    keep: keep === undefined ? null : String(keep).replaceAll(/\d+/gu, '$&d'),
    buffer: blocks === undefined ? null : Number(blocks) * Number(row['cache(MB)']),
    cachemodel: CACHE_MODELS[Number(cachelast)],
  };
}

const databases = recorded(
  catalogTables['ins_databases'],
  [
    ...names('name create_time vgroups ntables'),
    tinyint('replica'),
    ...names('strict duration'),
    text('keep', 32),
    ...names('buffer pagesize pages minrows maxrows').map((name) => int(name)),
    tinyint('comp'),
    ...names('precision status retentions'),
    bool('single_stable'),
    'cachemodel',
    int('cachesize'),
    tinyint('wal_level', 'wallevel'),
    int('wal_fsync_period', 'fsync'),
    int('wal_retention_period'),
    bigint('wal_retention_size'),
    ...names('stt_trigger table_prefix table_suffix').map((name) => smallint(name)),
    ...names('tsdb_pagesize keep_time_offset s3_chunkpages').map((name) => int(name)),
    's3_keeplocal',
    tinyint('s3_compact'),
    tinyint('with_arbitrator'),
    ...names('encrypt_algorithm compact_interval compact_time_range compact_time_offset'),
  ],
  databaseOptions,
);

/** The system databases come first, unless a real one has their name. */
async function* databasePages(scan: Scan): AsyncGenerator<Iterable<Row>> {
  for (const name of SYSTEM_DATABASES)
    if ((await scan.mnode.database(name)) === undefined)
      yield [{ name, precision: 'ms', status: 'ready' }];
  yield* databases.pages(scan);
}

const tables = recorded(
  catalogTables['ins_tables'],
  [
    ...names('table_name db_name create_time columns stable_name uid vgroup_id'),
    { ...int('ttl'), fallback: 0 },
    ...names('table_comment type'),
  ],
  (row) => ({ stable_name: row['stable_name'] === '' ? null : row['stable_name'] }),
);

/** `dest table` is written as in SQL. */
function targetOf(table: Cell | undefined): Row {
  const { db, name } = parsePrintedTableName(String(table));
  return { target_db: db, target_table: name };
}

/** The trigger and the watermark in ms, from the `options` of `show cluster streams`. */
function triggerOf(options: Cell | undefined): Row {
  const trigger = /trigger (\w+)/.exec(String(options))?.[1] ?? 'window_close';
  const watermark = /watermark (\d+)/.exec(String(options))?.[1];
  return { trigger: trigger.replace('_', ' '), watermark: Number(watermark ?? 0) };
}

/** Fractions have a fixed number of decimals. */
function tagValueOf({ tag_type: type, tag_value: value = null }: Row): Row {
  if (value === null) return {};
  if (type === 'FLOAT') return { tag_value: Math.fround(Number(value)).toFixed(FLOAT_DECIMALS) };
  return type === 'DOUBLE' ? { tag_value: Number(value).toFixed(DOUBLE_DECIMALS) } : {};
}

/** By name, those of `information_schema` that differ in dialect 3.3. */
export const recordedTables: Readonly<Record<string, SystemTable>> = {
  ins_databases: { ...databases, pages: databasePages },
  ins_stables: recorded(catalogTables['ins_stables'], [
    ...names('stable_name db_name create_time columns tags'),
    time('last_update'),
    ...names('table_comment watermark max_delay rollup'),
    bigint('uid'),
    { ...bool('isvirtual'), fallback: 0 },
  ]),
  ins_tables: tables,
  ins_columns: recorded(catalogTables['ins_columns'], [
    ...names('table_name db_name table_type col_name col_type col_length'),
    ...names('col_precision col_scale col_nullable').map((name) => int(name)),
    'col_source',
  ]),
  ins_tags: recorded(
    catalogTables['ins_tags'],
    names('table_name db_name stable_name tag_name tag_type tag_value'),
    tagValueOf,
  ),
  ins_views: recorded(
    catalogTables['ins_views'],
    [
      ...names('view_name db_name'),
      text('effective_user', TEXT_BYTES, 'owner'),
      ...names('create_time type'),
      text('query_sql', STORED_SQL_BYTES, 'sql'),
      ...names('parameters default_values target_table'),
    ],
    () => ({ type: 'NORMAL' }),
  ),
  ins_cluster: recorded(clusterTables['ins_cluster'], [
    ...names('id name'),
    int('uptime'),
    ...names('create_time version'),
    time('expire_time'),
  ]),
  ins_dnodes: recorded(clusterTables['ins_dnodes'], [
    ...names('id endpoint'),
    smallint('vnodes'),
    smallint('support_vnodes'),
    ...names('status create_time'),
    time('reboot_time'),
    'note',
  ]),
  ins_mnodes: recorded(
    clusterTables['ins_mnodes'],
    [...names('id endpoint role status create_time'), time('role_time')],
    ({ role }) => ({ status: role === 'leader' || role === 'follower' ? 'ready' : role }),
  ),
  ins_vgroups: recorded(clusterTables['ins_vgroups'], [
    ...names('vgroup_id db_name tables'),
    ...[1, 2, 3, 4].flatMap((i) => [
      smallint(`v${i}_dnode`),
      ...names(`v${i}_status v${i}_applied/committed`),
    ]),
    int('cacheload'),
    int('cacheelements'),
    { ...tinyint('tsma'), fallback: 0 },
  ]),
  ins_vnodes: recorded(clusterTables['ins_vnodes'], [
    ...names('dnode_id vgroup_id db_name status'),
    time('role_time'),
    time('start_time'),
    bool('restored'),
    'apply_finish_time',
    int('unapplied'),
  ]),
  ins_users: recorded(
    clusterTables['ins_users'],
    [
      'name',
      ...names('super enable sysinfo createdb').map((name) => tinyint(name)),
      ...names('create_time allowed_host'),
    ],
    ({ enable = 1 }) => ({ enable, sysinfo: 1 }),
  ),
  ins_streams: recorded(
    clusterTables['ins_streams'],
    [
      ...names('stream_name create_time stream_id history_id sql status'),
      ...names('source_db target_db target_table'),
      bigint('watermark'),
      ...names('trigger sink_quota checkpoint_interval checkpoint_backup history_scan_idle'),
      text('message', STREAM_ERROR_CHARACTERS, 'last_error'),
    ],
    (row) => ({ ...targetOf(row['dest table']), ...triggerOf(row['options']) }),
  ),
  ins_topics: recorded(
    clusterTables['ins_topics'],
    names('topic_name db_name create_time sql schema meta type'),
  ),
  ins_subscriptions: recorded(
    clusterTables['ins_subscriptions'],
    [...names('topic_name consumer_group vgroup_id consumer_id user fqdn offset'), bigint('rows')],
    ({ committed_offset: offset = null }) => ({ offset: offset === null ? null : `wal:${offset}` }),
  ),
};

/** The same for `performance_schema`. */
export const recordedPerformanceTables: Readonly<Record<string, SystemTable>> = {
  perf_connections: recorded(
    performanceTables['perf_connections'],
    names('conn_id user app pid end_point login_time last_access user_app user_ip'),
  ),
  perf_consumers: recorded(performanceTables['perf_consumers'], [
    ...names('consumer_id consumer_group client_id user fqdn status topics'),
    time('up_time'),
    'subscribe_time',
    time('rebalance_time'),
    'parameters',
  ]),
  perf_queries: recorded(performanceTables['perf_queries'], [
    'kill_id',
    // TDnode's `query_id` is the string that `kill query` takes.
    bigint('query_id', ''),
    ...names('conn_id app'),
    int('pid'),
    ...names('user end_point create_time exec_usec'),
    bool('stable_query'),
    bool('sub_query'),
    int('sub_num'),
    ...names('sub_status sql user_app user_ip'),
  ]),
};
