/** The system tables that describe the cluster and its work: results of `show` under TDengine 3's column names. */
import {
  STORED_SQL_BYTES,
  STREAM_ERROR_CHARACTERS,
  inflowColumns,
  transferColumns,
  type ResultColumn,
} from '@tdnode/contracts';
import {
  DB_NAME_BYTES,
  TABLE_NAME_BYTES,
  bigint,
  extended,
  int,
  shown,
  shownPerDatabase,
  text,
  time,
  type Cell,
  type Row,
  type Scan,
  type SystemTable,
} from './system-table.ts';

const END_POINT_BYTES = 134;
const USER_BYTES = 24;
/**
 * The replica numbers that have columns: up to three replicas, plus the extra one that exists while
 * a vnode is moved.
 */
const REPLICAS = [1, 2, 3, 4];

const endpoint = text('endpoint', END_POINT_BYTES, 'end_point');

/** The cluster tables of `information_schema`, by name. */
export const clusterTables: Readonly<Record<string, SystemTable>> = {
  ins_cluster: {
    columns: [text('id', 40), text('name', 40, 'id'), time('create_time')],
    pages: (scan) => shown(scan, 'show cluster'),
  },
  ins_dropped: {
    columns: [
      text('kind', 8),
      text('db_name', DB_NAME_BYTES),
      text('name', TABLE_NAME_BYTES),
      int('tables'),
      time('dropped_time'),
      time('purge_time'),
      bigint('id'),
      text('user', USER_BYTES),
      bigint('rows'),
      text('sql', 4000),
    ],
    pages: (scan) => shown(scan, 'show dropped'),
  },
  ins_dnodes: {
    columns: [
      int('id'),
      endpoint,
      int('vnodes'),
      int('cores'),
      text('status', 10),
      text('role', 5),
      time('create_time'),
      text('note', 256, 'offline reason'),
    ],
    pages: (scan) => shown(scan, 'show dnodes'),
  },
  ins_mnodes: {
    columns: [int('id'), endpoint, text('role', 12), time('create_time')],
    pages: (scan) => extended(shown(scan, 'show mnodes'), (row) => roles(row, ['role'])),
  },
  ins_vgroups: {
    columns: [
      int('vgroup_id', 'vgId'),
      text('db_name', DB_NAME_BYTES),
      int('tables'),
      ...REPLICAS.flatMap((i) => [int(`v${i}_dnode`), text(`v${i}_status`, 12)]),
    ],
    pages: (scan) =>
      extended(shownPerDatabase(scan, 'vgroups'), (row) =>
        roles(
          row,
          REPLICAS.map((i) => `v${i}_status`),
        ),
      ),
  },
  ins_vnodes: {
    columns: [
      int('dnode_id', 'dnode'),
      int('vgroup_id', 'vnode'),
      text('db_name', DB_NAME_BYTES, 'db'),
      text('status', 12),
      int('tables'),
      bigint('rows'),
      bigint('bytes'),
      bigint('version'),
      bigint('lag'),
      text('move', 4),
      text('damage', 128),
    ],
    pages: (scan) => extended(shown(scan, 'show cluster vnodes'), (row) => roles(row, ['status'])),
  },
  ins_users: {
    columns: [
      text('name', USER_BYTES),
      int('super'),
      text('privilege', 8),
      time('create_time'),
      text('dialect', 7),
    ],
    pages: (scan) =>
      extended(shown(scan, 'show users full'), (row) => ({
        super: Number(row['privilege'] === 'super'),
      })),
  },
  ins_user_privileges: {
    columns: [
      text('user_name', USER_BYTES),
      text('privilege', 10),
      text('db_name', DB_NAME_BYTES),
      text('table_name', TABLE_NAME_BYTES),
      text('condition', STORED_SQL_BYTES),
      text('notes', 64),
    ],
    pages: (scan) => shown(scan, 'show user privileges'),
  },
  ins_streams: {
    columns: [
      text('stream_name', 512),
      time('create_time', 'created time'),
      text('stream_id', 20, 'streamId'),
      text('user_name', USER_BYTES, 'user'),
      text('sql', 16_374),
      text('status', 7),
      endpoint,
      bigint('lag_ms'),
      time('last_error_time'),
      text('last_error', STREAM_ERROR_CHARACTERS),
    ],
    pages: streamPages,
  },
  ins_topics: {
    columns: [
      text('topic_name', TABLE_NAME_BYTES),
      text('db_name', DB_NAME_BYTES),
      time('create_time'),
      text('sql', 16_374),
      text('user', USER_BYTES),
    ],
    pages: (scan) => shown(scan, 'show topics'),
  },
  ins_subscriptions: {
    columns: [
      text('topic_name', TABLE_NAME_BYTES),
      text('consumer_group', TABLE_NAME_BYTES),
      int('vgroup_id'),
      text('consumer_id', 32),
      bigint('committed_offset'),
      bigint('end_offset'),
      bigint('lag'),
    ],
    pages: (scan) => shown(scan, 'show subscriptions'),
  },
  ins_alerts: {
    columns: [
      text('alert_name', TABLE_NAME_BYTES),
      text('db_name', DB_NAME_BYTES),
      text('user', USER_BYTES),
      text('sql', 16_384),
      bigint('interval_ms'),
      bigint('for_ms'),
      text('targets', 2080),
      text('status', 7),
      int('firing'),
      int('pending'),
      time('last_evaluation'),
      text('last_error', 4096),
    ],
    pages: (scan) => shown(scan, 'show alerts'),
  },
  ins_alert_states: {
    columns: [
      text('alert_name', TABLE_NAME_BYTES),
      text('labels', 16_000),
      text('state', 7),
      time('active_since'),
      text('value', 16_000),
    ],
    pages: (scan) => shown(scan, 'show alert states'),
  },
  ins_sources: shownTable('show sources', transferColumns('source')),
  ins_pipes: shownTable('show pipes', transferColumns('pipe')),
  ins_inflows: shownTable('show inflows', inflowColumns),
  ins_configs: {
    columns: [text('name', 64), text('value', 1024)],
    pages: (scan) => shown(scan, 'show variables'),
  },
};

/** The tables of `performance_schema`, by name. */
export const performanceTables: Readonly<Record<string, SystemTable>> = {
  perf_connections: {
    columns: [
      int('conn_id', 'connId'),
      text('user', USER_BYTES),
      text('app', 24, 'program'),
      int('pid'),
      text('end_point', END_POINT_BYTES, 'ip:port'),
      time('login_time'),
      time('last_access'),
    ],
    pages: (scan) => shown(scan, 'show connections'),
  },
  perf_consumers: {
    columns: [
      text('consumer_id', 32),
      text('consumer_group', TABLE_NAME_BYTES),
      text('client_id', 256),
      text('user', USER_BYTES),
      text('fqdn', 128),
      text('status', 20),
      text('topics', TABLE_NAME_BYTES),
      time('subscribe_time'),
      time('poll_time'),
    ],
    pages: (scan) => shown(scan, 'show consumers'),
  },
  perf_queries: {
    columns: [
      text('kill_id', 20, 'query_id'),
      int('conn_id'),
      text('user', USER_BYTES),
      text('end_point', END_POINT_BYTES, 'ip:port'),
      time('create_time', 'created_time'),
      bigint('exec_usec', 'time'),
      text('sql', 2048),
      bigint('memory_bytes', 'memory'),
      bigint('cpu_usec', 'cpu_time'),
      text('waits_for', 10),
    ],
    pages: (scan) =>
      extended(shown(scan, 'show queries'), (row) => ({
        conn_id: Number.parseInt(String(row['query_id']), 10),
      })),
  },
};

async function* streamPages(scan: Scan): AsyncGenerator<Row[]> {
  const health = new Map<Cell | undefined, Row>();
  for await (const rows of shown(scan, 'show cluster streams'))
    for (const row of rows) health.set(row['stream_id'], row);
  yield* extended(shown(scan, 'show streams'), (row) => {
    const own = health.get(row['streamId']);
    const name = own?.['stream_name'] ?? '';
    return { ...own, stream_name: name === '' ? row['dest table'] : name };
  });
}

const ROLES: ReadonlyMap<Cell | undefined, string> = new Map([
  ['master', 'leader'],
  ['slave', 'follower'],
]);

/** Translates the Raft roles in these columns to TDengine 3's words. */
function roles(row: Row, columns: readonly string[]): Row {
  return Object.fromEntries(columns.map((name) => [name, ROLES.get(row[name]) ?? row[name]]));
}

function shownTable(statement: string, columns: readonly ResultColumn[]): SystemTable {
  return {
    columns: columns.map(({ name, type, bytes }) => ({
      name,
      type,
      bytes,
      from: name,
    })),
    pages: (scan) => shown(scan, statement),
  };
}
