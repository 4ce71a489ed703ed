/**
 * Imitates taosAdapter 3 for the statements that taosdump sends, and refuses all others. Routes and
 * formats follow its source, and the system tables have columns of TDengine 3.3.6.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

/** Name, type, length and note. */
type Field = readonly [string, string, number, string?];
/** Each value as the adapter prints it. */
type Row = readonly string[];

/** A supertable with its child tables, or a normal table, whose one entry has its own name. */
export interface Schema {
  readonly fields: readonly Field[];
  readonly tables: Record<string, { tags: Row; rows: Row[]; ttl?: number }>;
  readonly comment?: string;
  readonly isVirtual?: boolean;
}

interface Result {
  readonly fields: readonly (readonly [string, string, ...unknown[]])[];
  readonly rows: readonly Row[];
}

/** The adapter's `restfulRowLimit`, at which it ends a result without a mark. */
const ROW_LIMIT = 12;
const TABLE = '`plant`\\.`([^`]+)`';

const isTag = ([, , , note]: Field): boolean => note === 'TAG';
const counted = (count: number): Result => ({
  fields: [['count(*)', 'BIGINT']],
  rows: [[String(count)]],
});
const byFirst = (a: Row, b: Row): number => (a[0]! < b[0]! ? -1 : 1);
const microsOf = (printed: string): bigint =>
  BigInt(Date.parse(`${printed.slice(1, 20)}Z`)) * 1000n + BigInt(printed.slice(21, 27));

function listOf(names: string, rows: readonly (readonly unknown[])[]): Result {
  const fields = names.split(' ').map((name) => [name, 'VARCHAR'] as const);
  return { fields, rows: rows.map((row) => row.map((value) => JSON.stringify(value))) };
}

/** A server with the database `plant`, whose precision is microseconds. */
export class AdapterImitation {
  readonly statements: string[] = [];
  /** Statements that match it succeed without rows, as when a fetch fails. */
  cutShort: RegExp | undefined;
  readonly #schemas: Record<string, Schema>;

  constructor(schemas: Record<string, Schema>) {
    this.#schemas = schemas;
  }

  /** Returns its URL. It runs until the test ends, and takes the login `old:secret`. */
  async listen(): Promise<string> {
    const server = createServer((request, response) => {
      void text(request).then((sql) => {
        if (request.url !== '/rest/sql') return response.writeHead(404).end('404 page not found');
        if (request.headers.authorization !== `Basic ${btoa('old:secret')}`)
          return response.end('{"code":855,"desc":"Authentication failure"}');
        return response.end(Buffer.from(this.#respond(sql), 'latin1'));
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    onTestFinished(() => server.close().closeAllConnections());
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  #respond(sql: string): string {
    this.statements.push(sql);
    const [, select, order, limit = ROW_LIMIT, offset = 0] =
      /^(.*?)( order by (?:1|_c0))?(?: limit (\d+))?(?: offset (\d+))?$/u.exec(sql)!;
    const result = this.#system(select!) ?? this.#stored(select!);
    if (result === undefined) return '{"code":9728,"desc":"syntax error"}';
    const sorted = order === undefined ? result.rows : result.rows.toSorted(byFirst);
    const length = this.cutShort?.test(sql) === true ? 0 : Math.min(Number(limit), ROW_LIMIT);
    const rows = sorted.slice(Number(offset), Number(offset) + length);
    const meta = JSON.stringify(result.fields.map(([name, type]) => [name, type, 8]));
    return `{"code":0,"column_meta":${meta},"data":[${rows.map((row) => `[${row.join()}]`).join()}],"rows":${rows.length}}`;
  }

  #system(sql: string): Result | undefined {
    if (sql === 'select server_version()') return listOf('server_version()', [['3.3.6.0']]);
    const [, items, name] =
      /^select (\*|count\(\*\)) from information_schema\.ins_(\w+)(?: where db_name = 'plant')?$/u.exec(
        sql,
      ) ?? [];
    const list = this.#lists()[name ?? ''];
    return list && (items === '*' ? list : counted(list.rows.length));
  }

  #lists(): Record<string, Result> {
    const schemas = Object.entries(this.#schemas).map(([name, schema]) => {
      const tags = schema.fields.filter(isTag).length;
      return { name, tags, columns: schema.fields.length - tags, ...schema };
    });
    const system = (name: string) => [name, null, null, null, null, null, null, null, null];
    return {
      databases: listOf(
        'name vgroups replica duration keep comp precision wal_level wal_fsync_period',
        [
          system('information_schema'),
          system('performance_schema'),
          system('log'),
          ['plant', 2, 3, '12h', '3650d,36500d,52560000m', 2, 'us', 1, 3000],
        ],
      ),
      stables: listOf(
        'stable_name columns tags table_comment isvirtual',
        schemas
          .filter(({ tags }) => tags > 0)
          .map((one) => [
            one.name,
            one.columns,
            one.tags,
            one.comment ?? null,
            one.isVirtual === true,
          ]),
      ),
      tables: listOf(
        'table_name columns stable_name ttl table_comment type',
        schemas.flatMap(({ name, columns, tags, tables }) =>
          Object.entries(tables).map(([table, { ttl = 0 }]) => [
            table,
            columns,
            tags > 0 ? name : null,
            ttl,
            null,
            tags > 0 ? 'CHILD_TABLE' : 'NORMAL_TABLE',
          ]),
        ),
      ),
      streams: listOf('stream_name source_db', [
        ['hourly', 'plant'],
        ['elsewhere', 'log'],
      ]),
      topics: listOf('topic_name db_name', []),
      tsmas: listOf('tsma_name db_name', []),
      functions: listOf('name', []),
      users: listOf('name', [['root'], ['old']]),
    };
  }

  #stored(sql: string): Result | undefined {
    const name = new RegExp(TABLE, 'u').exec(sql)?.[1] ?? '';
    const schema =
      this.#schemas[name] ?? Object.values(this.#schemas).find(({ tables }) => name in tables);
    if (schema === undefined) return undefined;
    const tables = Object.entries(schema.tables).filter(
      ([table]) => name in this.#schemas || table === name,
    );
    const positions = (items: string, fields: readonly Field[]): number[] =>
      Array.from(items.matchAll(/`([^`]+)`/gu), ([, one]) =>
        fields.findIndex(([field]) => field === one),
      );
    if (sql.startsWith('describe '))
      return listOf(
        'field type length note',
        schema.fields.map(([field, type, length, note = '']) => [field, type, length, note]),
      );
    if (sql.startsWith('select count(*) from (select distinct tbname from '))
      return counted(tables.length);

    const [, items, from, to] =
      new RegExp(
        `^select (.+) from ${TABLE.replace('(', '(?:')}(?: where (?:_c0 >= (-?\\d+))?(?: and )?(?:_c0 <= (-?\\d+))?)?$`,
        'u',
      ).exec(sql) ?? [];
    if (items === undefined) return undefined;
    if (items.startsWith('tags tbname, ')) {
      const tagFields = schema.fields.filter(isTag);
      const at = positions(items, tagFields);
      const rows = tables.map(([table, { tags }]) => [`"${table}"`, ...at.map((i) => tags[i]!)]);
      return { fields: [['tbname', 'VARCHAR'], ...at.map((i) => tagFields[i]!)], rows };
    }
    const rows = tables
      .flatMap(([, table]) => table.rows)
      .filter(
        ([time]) =>
          microsOf(time!) >= (from === undefined ? -Infinity : BigInt(from)) &&
          microsOf(time!) <= (to === undefined ? Infinity : BigInt(to)),
      );
    if (items === 'count(*)') return counted(rows.length);
    if (items === '*') return { fields: schema.fields.filter((field) => !isTag(field)), rows };
    const at = positions(items, schema.fields);
    const extremes = items.split(', ').map((item, i) => {
      const values = rows.map((row) => row[at[i]!]!).filter((value) => value !== 'null');
      if (item.startsWith('count(')) return String(values.length);
      return (
        values
          .sort((a, b) => (BigInt(a) < BigInt(b) ? -1 : 1))
          .at(item.startsWith('min(') ? 0 : -1) ?? 'null'
      );
    });
    return { fields: at.map((i) => schema.fields[i]!), rows: [extremes] };
  }
}
