/**
 * The statements for the `log` database, with the tables and columns of TDengine 2.1.2: `dn` (one
 * row per dnode and interval), `log` (events) and `slowquery`. `acct` exists but stays empty, as in
 * the community build. `dn_activity` is TDnode's own. Timestamps are microseconds.
 */
import { quoteEscaped } from '@tdnode/sql';
import type { Activity } from './activity.ts';
import type { DnodeSample } from './sample.ts';

/** One event for `log.log`. */
export interface LogEvent {
  readonly atMs: number;
  /** 1 error, 2 warning, 4 information. */
  readonly level: number;
  readonly text: string;
}

/** One row of `log.slowquery`. */
export interface SlowQuery {
  readonly atMs: number;
  readonly user: string;
  readonly createdAtMs: number;
  readonly elapsedMs: number;
  readonly sql: string;
}

/** The identity of the dnode that writes the rows. */
export interface Writer {
  readonly dnodeId: number;
  readonly endPoint: string;
}

const USER_BYTES = 24;
const SQL_BYTES = 1024;
const CONTENT_BYTES = 256;
const ADDRESS_BYTES = 128;
const US_PER_MS = 1000;

/** Returns the idempotent statements that create the database and its tables. */
export function schemaStatements({ dnodeId, endPoint }: Writer): string[] {
  return [
    // The newest samples are not worth a sync each, which would keep an idle disk busy.
    "create database if not exists log replica 1 days 10 keep 30 cache 3 blocks 3 wal 1 fsync 3000 precision 'us'",
    'create table if not exists log.dn (ts timestamp, cpu_taosd float, cpu_system float, cpu_cores int, ' +
      'mem_taosd float, mem_system float, mem_total int, disk_used float, disk_total int, band_speed float, ' +
      'io_read float, io_write float, req_http int, req_select int, req_insert int) ' +
      `tags (dnodeid int, fqdn binary(${ADDRESS_BYTES}))`,
    `create table if not exists log.dn${dnodeId} using log.dn tags (${dnodeId}, ${quoted(endPoint, ADDRESS_BYTES)})`,
    'create table if not exists log.acct (ts timestamp, currentpointspersecond bigint, maxpointspersecond bigint, ' +
      'totaltimeseries bigint, maxtimeseries bigint, totalstorage bigint, maxstorage bigint, totalquerytime bigint, ' +
      'maxquerytime bigint, totalinbound bigint, maxinbound bigint, totaloutbound bigint, maxoutbound bigint, ' +
      'totaldbs smallint, maxdbs smallint, totalusers smallint, maxusers smallint, totalstreams smallint, ' +
      'maxstreams smallint, totalconns smallint, maxconns smallint, accessstate smallint) ' +
      `tags (acctid binary(${USER_BYTES}))`,
    "create table if not exists log.acct_root using log.acct tags ('root')",
    `create table if not exists log.slowquery (ts timestamp, username binary(${USER_BYTES}), created_time timestamp, ` +
      `time bigint, sql binary(${SQL_BYTES}))`,
    `create table if not exists log.log (ts timestamp, level tinyint, content binary(${CONTENT_BYTES}), ` +
      `ipaddr binary(${ADDRESS_BYTES}))`,
    'create table if not exists log.dn_activity (ts timestamp, seconds double, rows_written bigint, ' +
      'inserts bigint, insert_ms double, selects bigint, select_ms double) ' +
      `tags (dnodeid int, fqdn binary(${ADDRESS_BYTES}))`,
    `create table if not exists log.dn_activity${dnodeId} using log.dn_activity tags (${dnodeId}, ${quoted(endPoint, ADDRESS_BYTES)})`,
  ];
}

/** Returns the insert for one interval's sample. */
export function sampleStatement({ dnodeId }: Writer, atMs: number, sample: DnodeSample): string {
  const s = sample;
  const values = [
    ...[s.cpuTaosd, s.cpuSystem].map(float),
    s.cpuCores,
    ...[s.memTaosd, s.memSystem].map(float),
    s.memTotal,
    float(s.diskUsed),
    s.diskTotal,
    ...[s.bandSpeed, s.ioRead, s.ioWrite].map(float),
    s.reqHttp,
    s.reqSelect,
    s.reqInsert,
  ];
  return `insert into log.dn${dnodeId} values (${atMs * US_PER_MS}, ${values.join(', ')})`;
}

/** Returns the insert for the activity of an interval that lasted `seconds`. */
export function activityStatement(
  { dnodeId }: Writer,
  atMs: number,
  seconds: number,
  { rowsWritten, inserts, insertMs, selects, selectMs }: Activity,
): string {
  const values = [float(seconds), rowsWritten, inserts, float(insertMs), selects, float(selectMs)];
  return `insert into log.dn_activity${dnodeId} values (${atMs * US_PER_MS}, ${values.join(', ')})`;
}

/**
 * Returns one insert for all events. Each is offset by another microsecond, so that none replaces
 * another.
 */
export function eventStatement({ endPoint }: Writer, events: readonly LogEvent[]): string {
  const rows = events.map(
    ({ atMs, level, text }, i) =>
      `(${atMs * US_PER_MS + i}, ${level}, ${quoted(text, CONTENT_BYTES)}, ${quoted(endPoint, ADDRESS_BYTES)})`,
  );
  return `insert into log.log values ${rows.join(' ')}`;
}

/** Returns one insert for all slow queries. */
export function slowQueryStatement(queries: readonly SlowQuery[]): string {
  const rows = queries.map(
    ({ atMs, user, createdAtMs, elapsedMs, sql }, i) =>
      `(${atMs * US_PER_MS + i}, ${quoted(user, USER_BYTES)}, ${Math.round(createdAtMs * US_PER_MS)}, ` +
      `${Math.round(elapsedMs * US_PER_MS)}, ${quoted(sql, SQL_BYTES)})`,
  );
  return `insert into log.slowquery values ${rows.join(' ')}`;
}

function float(value: number): string {
  return value.toFixed(3);
}

/** Returns an escaped literal that fits `BINARY(maxBytes)`, truncated at a character boundary. */
function quoted(text: string, maxBytes: number): string {
  let bytes = 0;
  let fitting = '';
  for (const character of text) {
    bytes += Buffer.byteLength(character);
    if (bytes > maxBytes) break;
    fitting += character;
  }
  return quoteEscaped(fitting);
}
