// Adapters for writing to and querying servers: TDengine's REST API, and the InfluxDB 1 API, which
// TDnode, InfluxDB and (for writes) VictoriaMetrics support.
import { queries, timeOf } from './workloads.mjs';

/** The default credentials of a new server. */
export const DEFAULT_LOGIN = 'root:taosdata';

/** Returns `[name, value, type]` for each column in which a row has a value. */
function valuesOf({ columns }, device, row) {
  return Object.entries(columns).flatMap(([name, { text, type }], i) => {
    const value = text(device, row, i);
    return value === undefined ? [] : [[name, value, type]];
  });
}

/** TDengine's SQL over REST. */
const taos = (db) => ({
  path: '/rest/sql',
  questions: Object.fromEntries(Object.entries(queries).map(([name, { sql }]) => [name, sql])),
  setUp({ columns }) {
    const list = Object.entries(columns).map(([name, { type }]) => `${name} ${type}`);
    return [
      `drop database if exists ${db}`,
      `create database ${db} keep 3650`,
      `create table ${db}.b (ts timestamp, ${list.join(', ')}) tags (device binary(16))`,
    ];
  },
  /** Builds one insert request. Each of `parts` is a row range `[device, from, to]`. */
  write(workload, parts) {
    const names = Object.keys(workload.columns);
    const tables = parts.map(([device, from, to]) => {
      const rows = Array.from({ length: to - from }, (_, i) => {
        const values = names.map((name, c) => workload.columns[name].text(device, from + i, c));
        return `(${timeOf(workload, from + i)},${values.map((value) => value ?? 'null').join(',')})`;
      });
      return `${db}.d${device} using ${db}.b tags ('d${device}') values ${rows.join('')}`;
    });
    return { path: '/rest/sql', body: `insert into ${tables.join(' ')}` };
  },
  ask: (sql) => ({ path: `/rest/sql/${db}`, body: sql }),
  /** Returns the row count of a response. Throws the server's error. */
  rowsOf(text) {
    const answer = JSON.parse(text);
    if (answer.status !== 'succ') throw new Error(answer.desc);
    return answer.rows;
  },
});

/** InfluxDB's line protocol and InfluxQL. */
const influx = (db) => ({
  path: '/query',
  questions: Object.fromEntries(
    Object.entries(queries).map(([name, { influxql }]) => [name, influxql]),
  ),
  setUp: () => [`drop database ${db}`, `create database ${db}`],
  write(workload, parts) {
    const lines = parts.flatMap(([device, from, to]) =>
      Array.from({ length: to - from }, (_, i) => {
        const fields = valuesOf(workload, device, from + i).map(([name, value, type]) => {
          if (type === 'int') return `${name}=${value}i`;
          return `${name}=${value.replaceAll("'", '"')}`;
        });
        return `b,device=d${device} ${fields.join(',')} ${timeOf(workload, from + i)}`;
      }),
    );
    return { path: `/write?db=${db}&precision=ms`, body: lines.join('\n') };
  },
  ask: (q) => ({
    path: `/query?db=${db}&epoch=ms`,
    body: `q=${encodeURIComponent(q)}`,
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
  }),
  rowsOf(text) {
    if (text === '') return 0;
    const { results = [], error } = JSON.parse(text);
    const trouble = error ?? results.find((result) => result.error !== undefined)?.error;
    if (trouble !== undefined) throw new Error(trouble);
    return results
      .flatMap(({ series = [] }) => series)
      .reduce((sum, { values }) => sum + values.length, 0);
  },
});

/**
 * VictoriaMetrics accepts line protocol but has another query language, so only writes are
 * measured.
 */
const victoria = (db) => ({ ...influx(db), questions: {}, setUp: () => [] });

/**
 * Adapter factories, keyed by the word before `=` on the command line. Each takes a database name.
 */
export const dialects = { taos, influx, victoria };
