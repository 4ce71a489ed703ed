/** Imports into a fake server that records the statements, and the rows as an older server gets them. */
import { gunzipSync } from 'node:zlib';
import { ErrorCode, TaosError, timeZone } from '@tdnode/common';
import { importCsv, type ImportSummary } from '../load/import-csv.ts';
import { parseImportOptions } from '../options.ts';
import type { ImportJob } from '../plan/import-plan.ts';
import { insertRows } from '../write/older-server.ts';

/** The time of `now` in a file. */
export const NOW_MS = Date.UTC(2024, 5, 1);

const PLAIN = 'ts timestamp,v double,s nchar 20';

/** The table, the session and the options of an import. */
export interface Setup {
  /** `name type [width] [TAG]`, separated by commas; null: the table does not exist. */
  schema?: string | null;
  options?: Record<string, string>;
  columns?: string[];
  zone?: string;
  precision?: string;
  maxSqlBytes?: number;
  isPipe?: boolean;
  onInsert?: (sql: string) => void;
}

/** A job, and the list that receives its statements without backquotes. */
export function setUp(
  data: string | Uint8Array,
  setup: Setup = {},
): { job: ImportJob; statements: string[] } {
  const { schema = PLAIN, options = {}, precision = 'ms', maxSqlBytes = 1e6 } = setup;
  const statements: string[] = [];
  const bytes = Buffer.from(data);
  const run = async (sql: string): Promise<{ rows: number }> => {
    setup.onInsert?.(sql);
    statements.push(sql.replaceAll('`', ''));
    return { rows: Infinity };
  };
  const job: ImportJob = {
    async *open() {
      for (let at = 0; at < bytes.length; at += 4099) yield bytes.subarray(at, at + 4099);
    },
    ranges:
      setup.isPipe === true
        ? undefined
        : {
            size: bytes.length,
            read: async (from, to) => new Uint8Array(bytes.subarray(from, to)).buffer,
          },
    async *gunzip(chunks) {
      const stored: Uint8Array[] = [];
      for await (const chunk of chunks) stored.push(chunk);
      yield gunzipSync(Buffer.concat(stored));
    },
    target: { db: 'd', name: 't', columns: setup.columns },
    options: parseImportOptions(schema === null ? { create: 'yes', ...options } : options),
    zone: timeZone(setup.zone ?? 'UTC'),
    nowMs: NOW_MS,
    maxWriteBytes: maxSqlBytes / 2,
    database: {
      async query(sql) {
        if (sql === 'show databases') return [{ name: 'd', precision }];
        if (sql.startsWith('select')) return [];
        if (sql.startsWith('show')) return [{ name: 't' }];
        if (schema === null) throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME);
        return schema.split(',').map((column) => {
          const [name, type, width, note] = column.split(' ');
          return { name, type, width, note };
        });
      },
      createDatabase: async (sql) => {
        await run(sql);
      },
      execute: async (sql) => {
        await run(sql);
      },
      write: (rows) => insertRows(rows, run, maxSqlBytes),
    },
  };
  return { job, statements };
}

/** Runs an import. `rows` is the text after `values`, for a single table. */
export async function load(
  data: string | Uint8Array,
  setup?: Setup,
): Promise<ImportSummary & { statements: string[]; rows: string }> {
  const { job, statements } = setUp(data, setup);
  const summary = await importCsv(job);
  const rows = statements.map((sql) => sql.split(' values ')[1] ?? '').join('');
  return { ...summary, statements, rows };
}

/** The timestamp of each inserted row, by the integer in its last column. */
export function storedTimes(statements: readonly string[]): Map<number, number> {
  const rows = statements
    .join()
    .split(/[()]/)
    .map((row) => row.split(',').map(Number));
  return new Map(
    rows.filter((row) => row.length > 1 && row[0]! > 0).map((row) => [row.at(-1)!, row[0]!]),
  );
}
