/** Parses a 2.1.2 JSON file with `filetype: insert` into a job. */
import { parseTimestamp, type TimeZone } from '@tdnode/common';
import { columnType, transportNameOf } from '../arguments.ts';
import {
  DEFAULT_TABLES,
  MAX_COLUMNS,
  MAX_ROWS_PER_REQUEST,
  MAX_SQL_BYTES,
} from '../default-job.ts';
import type { ColumnSpec, DatabaseJob, InsertJob, TableJob } from '../job.ts';
import { JobError } from '../job-error.ts';
import { connectionOf } from './connection-config.ts';
import type { JsonReader } from './json-reader.ts';

/** Values from the environment that parsing needs. */
export interface ConfigContext {
  /** Unix time of `now`. */
  readonly nowMs: number;
  /** The zone of timestamps that specify none. */
  readonly zone: TimeZone;
}

/** File-level defaults that a supertable may override. */
interface Shared {
  readonly interlaceRows: number;
  readonly intervalMs: number;
  readonly maxSqlBytes: number;
}

/** The `create database` options allowed in `dbinfo`, in statement order. */
const DATABASE_OPTIONS =
  'replica quorum days keep cache blocks minRows maxRows comp walLevel fsync cacheLast precision update'.split(
    ' ',
  );

/** Reads the whole file. */
export function insertConfig(json: JsonReader, context: ConfigContext): InsertJob {
  const shared: Shared = {
    interlaceRows: json.integer('interlace_rows', 0, { max: MAX_ROWS_PER_REQUEST }),
    intervalMs: json.integer('insert_interval', 0),
    maxSqlBytes: sqlBytesOf(json, MAX_SQL_BYTES),
  };
  const databases = json.objects('databases');
  if (databases.length === 0)
    throw new JobError(`${json.locationOf('databases')} is missing or empty`);
  return {
    kind: 'insert',
    connection: connectionOf(json),
    threads: json.integer('thread_count', 1, { min: 1, max: 1000 }),
    createThreads: json.integer('thread_count_create_tbl', 1, { min: 1, max: 1000 }),
    rowsPerRequest: json.integer('num_of_records_per_req', MAX_ROWS_PER_REQUEST, {
      min: 1,
      max: MAX_ROWS_PER_REQUEST,
    }),
    resultFile: json.text('result_file', './insert_res.txt'),
    seed: json.integer('random_seed', 1, { max: 2 ** 31 }),
    needsConfirmation: json.isYes('confirm_parameter_prompt', false),
    watchesVgroups: json.isYes('watch_vgroups', false),
    runsAggregates: false,
    databases: databases.map((database) => databaseConfig(database, shared, context)),
  };
}

function databaseConfig(json: JsonReader, shared: Shared, context: ConfigContext): DatabaseJob {
  const info = json.object('dbinfo');
  if (info === undefined) throw new JobError(`${json.locationOf('dbinfo')} is missing`);
  const options: [string, string | number][] = [];
  for (const key of DATABASE_OPTIONS) {
    const name = key === 'cacheLast' && info.has('cachelast') ? 'cachelast' : key;
    const value = info.scalar(name);
    if (value === undefined || value === '') continue;
    options.push([
      key === 'walLevel' ? 'wal' : key.toLowerCase(),
      key === 'precision' ? `'${value}'` : value,
    ]);
  }
  const precision = info.oneOf('precision', ['ms', 'us', 'ns'], 'ms');
  const drop = info.isYes('drop', true);
  return {
    name: info.text('name'),
    drop,
    options,
    precision,
    tables: json.objects('super_tables').map((one) => {
      const table = tableConfig(one, shared, context);
      // Child tables cannot exist in a database that is dropped first, whatever the file says.
      return drop ? { ...table, childTablesExist: false } : table;
    }),
  };
}

/** Files from 2.1.2 often ask for more than a server accepts, so the value is capped. */
function sqlBytesOf(json: JsonReader, otherwise: number): number {
  return Math.min(MAX_SQL_BYTES, json.integer('max_sql_len', otherwise, { min: 1024 }));
}

function tableConfig(json: JsonReader, shared: Shared, context: ConfigContext): TableJob {
  const isSample = json.oneOf('data_source', ['rand', 'sample'], 'rand') === 'sample';
  json.oneOf('sample_format', ['csv', ''], 'csv');
  const sampleFile = json.text('sample_file', '');
  if (isSample && sampleFile === '')
    throw new JobError(`${json.locationOf('sample_file')} is missing`);
  const tagsFile = json.text('tags_file', '');
  ignoreOldKeys(json);
  return {
    supertable: json.text('name'),
    isNormal: false,
    prefix: json.text('childtable_prefix'),
    childCount: json.integer('childtable_count', undefined, { min: 1 }),
    childTablesExist: json.isYes('child_table_exists', false),
    // Sample files of 2.1.2 have "123" here, which means no.
    autoCreate: /^yes$/i.test(json.text('auto_create_table', 'no')),
    createBatch: json.integer('batch_create_tbl_num', DEFAULT_TABLES.createBatch, { min: 1 }),
    childLimit: json.integer('childtable_limit', -1, { min: -1 }),
    childOffset: json.integer('childtable_offset', 0),
    insertRows: json.integer('insert_rows', undefined),
    interlaceRows: json.integer('interlace_rows', shared.interlaceRows, {
      max: MAX_ROWS_PER_REQUEST,
    }),
    intervalMs: json.integer('insert_interval', shared.intervalMs),
    timestampStep: json.integer('timestamp_step', 1, { min: 1 }),
    startMs: startOf(json, context),
    disorderRatio: Math.min(50, json.integer('disorder_ratio', 0, { max: 100 })),
    disorderRange: Math.max(1, json.integer('disorder_range', 1000, { max: 2 ** 31 })),
    maxSqlBytes: sqlBytesOf(json, shared.maxSqlBytes),
    columns: columnsConfig(json, 'columns', 'col'),
    tags: columnsConfig(json, 'tags', 't'),
    sampleFile: isSample ? sampleFile : undefined,
    tagsFile: tagsFile === '' ? undefined : tagsFile,
    csvOptions: json.object('csv_options')?.entries(),
    via: transportNameOf(json.text('insert_mode', 'taosc'), json.locationOf('insert_mode')),
  };
}

/** Accepts obsolete keys that 2.1.2 also ignores. */
function ignoreOldKeys(json: JsonReader): void {
  for (const key of ['multi_thread_write_one_tbl', 'number_of_tbl_in_one_sql', 'rows_per_tbl']) {
    json.has(key);
  }
}

/** Expands `[{ "type": "INT", "count": 2 }, …]` into consecutively numbered columns. */
function columnsConfig(json: JsonReader, key: string, prefix: string): readonly ColumnSpec[] {
  const columns: ColumnSpec[] = [];
  for (const one of json.objects(key)) {
    const type = columnType(one.text('type'), one.locationOf('type'));
    const isText = type === 'BINARY' || type === 'NCHAR';
    const width = one.integer('len', 16, { min: 0, max: 16_374 });
    const count = one.integer('count', 1, { min: 1, max: MAX_COLUMNS });
    for (let i = 0; i < count; i++) {
      columns.push({ name: `${prefix}${columns.length}`, type, width: isText ? width : 0 });
    }
  }
  if (columns.length === 0) throw new JobError(`${json.locationOf(key)} is missing or empty`);
  return columns;
}

function startOf(json: JsonReader, { nowMs, zone }: ConfigContext): number {
  const value = json.scalar('start_timestamp') ?? 'now';
  if (value === 'now') return nowMs;
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  const ms = parseTimestamp(String(value), 'ms', zone);
  if (ms >= 0) return ms; // false for NaN, an unparsable time
  throw new JobError(
    `${json.locationOf('start_timestamp')} is ${JSON.stringify(value)}, it must be "now", ms since 1970 or a time from ` +
      'then on such as "2020-10-01 00:00:00.000"',
  );
}
