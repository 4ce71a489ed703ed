/**
 * Every write path into the supertable `s`. Each writes the series whose tag `way` is its name, and
 * returns how many rows it acknowledged.
 */
import { isUtf8 } from 'node:buffer';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { SqlClient } from '@tdnode/client';
import {
  SqlType,
  f64Vector,
  isExtreme,
  isStringType,
  sqlTypes,
  ticksPerSecond,
  type Precision,
  type Vector,
} from '@tdnode/common';
import { printLiteral } from '@tdnode/sql';
import type { LocalDnode } from '@tdnode/testcluster';
import type { LocalShell } from '../../../taos/test/local-shell.ts';
import {
  bindMessage,
  type Bound,
  type SocketClient,
} from '../../../websocket/test/websocket-client.ts';
import type { ProtocolClient } from '../protocol-client.ts';
import { bytesOf, type Column, type Row, type Value } from './values.ts';

/** The server, its clients, and the database of one run with its current columns. */
export interface Bench {
  readonly dnode: LocalDnode;
  readonly http: ProtocolClient;
  readonly rpc: SqlClient;
  readonly socket: SocketClient;
  readonly shell: LocalShell;
  readonly db: string;
  readonly precision: Precision;
  readonly columns: readonly Column[];
}

/**
 * A write path. One that sends only samples uses the column `value`, and timestamps in whole
 * milliseconds since 1970.
 */
export interface WritePath {
  readonly sendsSamples?: boolean;
  readonly canSpell?: (value: Value, column: Column) => boolean;
  readonly write: (rows: readonly Row[], bench: Bench, way: string) => Promise<number>;
}

const familyOf = ({ type }: Column): string => sqlTypes[type].family;
const namesOf = (columns: readonly Column[]): string =>
  columns.map(({ name }) => `\`${name}\``).join();
const msOf = ({ time }: Row, { precision }: Bench): number =>
  Number((time * 1000n) / BigInt(ticksPerSecond(precision)));
const sampleOf = ({ values }: Row): Value => values.get('value')!;

function literalsOf({ time, values }: Row, columns: readonly Column[]): string {
  const literal = (value: Value): string =>
    typeof value === 'string' || value === Infinity || value === -Infinity
      ? printLiteral({ form: 'string', text: String(value) })
      : String(value);
  return [time, ...columns.map(({ name }) => literal(values.get(name)!))].join();
}

async function countOf(
  rows: readonly Row[],
  isAccepted: (row: Row) => Promise<boolean>,
): Promise<number> {
  let count = 0;
  for (const row of rows) if (await isAccepted(row)) count++;
  return count;
}

function fieldOf(column: Column, value: Value): string {
  const family = familyOf(column);
  const name = column.name.replaceAll(/[ ,=]/gu, '\\$&');
  if (typeof value === 'string')
    return `${name}="${bytesOf(value, column.type).toString().replaceAll(/["\\]/gu, '\\$&')}"`;
  if (family === 'bool') return `${name}=${value === 1n}`;
  return `${name}=${value}${family === 'float' ? '' : family === 'unsigned' ? 'u' : 'i'}`;
}

function vectorOf(column: Column, values: readonly Value[]): Vector {
  const family = familyOf(column);
  if (family === 'float')
    return f64Vector(Float64Array.from(values, (value) => Number(value ?? NaN)));
  if (!isStringType(column.type)) {
    const unsigned = family === 'unsigned';
    const data = BigInt64Array.from(values, (value) =>
      BigInt(value ?? (unsigned ? -1n : -(2n ** 63n))),
    );
    return { kind: 'i64', data, unsigned, nullCount: -1 };
  }
  const texts = values.map((value) => bytesOf(String(value ?? ''), column.type));
  const offsets = new Uint32Array(values.length + 1);
  const nulls = new Uint8Array(values.length);
  texts.forEach((text, i) => {
    offsets[i + 1] = offsets[i]! + text.length;
    if (values[i] === null) nulls[i >> 3]! |= 1 << (i & 7);
  });
  return { kind: 'str', offsets, bytes: Buffer.concat(texts), nulls, nullCount: -1 };
}

/** Bound as the widest type of its family, so that the coordinator has to convert it. */
function boundOf(column: Column, value: Value): Bound {
  const family = familyOf(column);
  if (family === 'string') return [SqlType.BINARY, 0, [value as string | null]];
  if (family === 'bytes')
    return [column.type, 0, [value === null ? null : bytesOf(value as string, column.type)]];
  if (family === 'float') return [SqlType.DOUBLE, 8, [value as number | null]];
  const type =
    family === 'timestamp'
      ? SqlType.TIMESTAMP
      : family === 'unsigned'
        ? SqlType.UBIGINT
        : SqlType.BIGINT;
  return [type, 8, [value === null ? null : String(BigInt.asIntN(64, value as bigint))]];
}

export const writePaths: Readonly<Record<string, WritePath>> = {
  insert: {
    // Dialect 2 refuses these, like TDengine 2.1.
    canSpell: (value, { type }) => typeof value !== 'bigint' || !isExtreme(type, Number(value)),
    write: (rows, { dnode, db, columns }, way) =>
      countOf(rows, async (row) => {
        const target = `${db}.t_${way} using ${db}.s (way) tags ('${way}') (ts, ${namesOf(columns)})`;
        return (
          (await dnode.sql(`insert into ${target} values (${literalsOf(row, columns)})`)).status ===
          'succ'
        );
      }),
  },
  supertable_insert: {
    write: (rows, { dnode, db, columns }, way) =>
      countOf(rows, async (row) => {
        const sql = `insert into ${db}.s (way, tbname, ts, ${namesOf(columns)}) values ('${way}', 't_${way}', ${literalsOf(row, columns)})`;
        return (await dnode.sql(sql, '/rest/sql?dialect=3')).status === 'succ';
      }),
  },
  line_protocol: {
    canSpell: (value, { type }) => typeof value !== 'string' || isUtf8(bytesOf(value, type)),
    write: async (rows, { http, db, columns, precision }, way) => {
      const lines = rows.map(({ time, values }) => {
        const fields = columns
          .filter(({ name }) => values.get(name) !== null)
          .map((column) => fieldOf(column, values.get(column.name)!));
        return `s,way=${way} ${fields.join()} ${time}`;
      });
      return rows.length - (await http.write(db, lines, `&precision=${precision}`)).length;
    },
  },
  prepared: {
    write: async (rows, { socket, db, columns }, way) => {
      const { stmt_id } = await socket.request('stmt2_init', {});
      const sql = `insert into ? using ${db}.s (way) tags (?) (ts, ${namesOf(columns)}) values (?${', ?'.repeat(columns.length)})`;
      await socket.request('stmt2_prepare', { stmt_id, sql });
      return countOf(rows, async ({ time, values }) => {
        const bound: Bound[] = [
          [SqlType.TIMESTAMP, 8, [String(time)]],
          ...columns.map((column) => boundOf(column, values.get(column.name)!)),
        ];
        await socket.send(
          9,
          Number(stmt_id),
          bindMessage([{ name: `t_${way}`, tags: [[SqlType.BINARY, 0, [way]]], columns: bound }]),
        );
        return (await socket.request('stmt2_exec', { stmt_id }))['code'] === 0;
      });
    },
  },
  typed_rows: {
    // In a vector, these two are NULL.
    canSpell: (value) => value !== -(2n ** 63n) && value !== 2n ** 64n - 1n,
    write: async (rows, { rpc, db, columns }, way) => {
      const time = { name: 'ts', type: SqlType.TIMESTAMP, length: 0 };
      const vectors = columns.map((column) =>
        vectorOf(
          column,
          rows.map(({ values }) => values.get(column.name)!),
        ),
      );
      const batch = {
        rows: rows.length,
        columns: [
          ...vectors,
          vectorOf(
            time,
            rows.map((row) => row.time),
          ),
        ],
      };
      const tables = [{ name: `t_${way}`, rows: rows.length, tags: [Buffer.from(way)] }];
      const set = {
        db,
        supertable: 's',
        tagNames: ['way'],
        columns: [...columns, time],
        tables,
        batch,
      };
      return (await rpc.writeRows({ sets: [set], isPartial: true })).rows;
    },
  },
  csv: {
    write: async (rows, { shell, db, columns, precision }, way) => {
      const field = (value: Value): string =>
        typeof value === 'string' ? `"${value.replaceAll('"', '""')}"` : String(value ?? '');
      const lines = rows.map(({ time, values }) =>
        [way, time, ...columns.map(({ name }) => field(values.get(name)!))].join(),
      );
      const file = path.join(shell.home, 'rows.csv');
      writeFileSync(
        file,
        [['way', 'ts', ...columns.map(({ name }) => field(name))].join(), ...lines].join('\r\n'),
      );
      const { out, err } = await shell.run([
        '-s',
        `insert into ${db}.s file '${file}' with (time_unit='${precision}')`,
      ]);
      return Number((/(\d+) written/u.exec(out + err) ?? /Query OK, (\d+)/u.exec(out))?.[1] ?? NaN);
    },
  },
  remote_write: {
    sendsSamples: true,
    canSpell: (value) => typeof value !== 'bigint' || BigInt(Number(value)) === value,
    write: async (rows, bench, way) => {
      const samples = rows.map((row) => [Number(sampleOf(row)), msOf(row, bench)] as const);
      const { headers } = await bench.http.remoteWrite(bench.db, 2, {
        labels: { __name__: 's', way },
        samples,
      });
      return Number(headers.get('x-prometheus-remote-write-samples-written'));
    },
  },
  opentsdb: {
    sendsSamples: true,
    write: async (rows, bench, way) => {
      const points = rows.map(
        (row) =>
          `{"metric":"s","timestamp":${msOf(row, bench)},"value":"${sampleOf(row)}","tags":{"way":"${way}"}}`,
      );
      return JSON.parse(
        (await bench.http.post(`/api/put?db=${bench.db}&summary`, `[${points.join()}]`)).text,
      ).success;
    },
  },
  otlp: {
    sendsSamples: true,
    write: async (rows, bench, way) => {
      const dataPoints = rows.map((row) => ({
        timeUnixNano: `${msOf(row, bench)}000000`,
        attributes: [{ key: 'way', value: { stringValue: way } }],
        [typeof sampleOf(row) === 'bigint' ? 'asInt' : 'asDouble']: String(sampleOf(row)),
      }));
      const body = JSON.stringify({
        resourceMetrics: [{ scopeMetrics: [{ metrics: [{ name: 's', gauge: { dataPoints } }] }] }],
      });
      const { text } = await bench.http.post(`/v1/metrics?db=${bench.db}`, body, {
        'content-type': 'application/json',
      });
      return rows.length - (JSON.parse(text).partialSuccess?.rejectedDataPoints ?? 0);
    },
  },
};
