/** Imports into a fake server that records the statements, and each write as an INSERT statement. */
import { gunzipSync } from 'node:zlib';
import { ErrorCode, TaosError, timeZone } from '@tdnode/common';
import { importCsv, type ImportSummary } from '../load/import-csv.ts';
import { parseImportOptions } from '../options.ts';
import type { ImportJob } from '../plan/import-plan.ts';
import type { ImportOutcome, ImportedRows } from '../plan/table-schema.ts';
import { printInsert, printRows } from './rows-as-sql.ts';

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
  maxWriteBytes?: number;
  isPipe?: boolean;
  onInsert?: (sql: string) => void;
  /** Returns the reason if the server refuses the row with these values. */
  refusalOf?: (values: string) => string | undefined;
}

/** A job, and the list that receives its statements without backquotes. */
export function setUp(
  data: string | Uint8Array,
  setup: Setup = {},
): { job: ImportJob; statements: string[] } {
  const { schema = PLAIN, options = {}, precision = 'ms', maxWriteBytes = 500_000 } = setup;
  const statements: string[] = [];
  const bytes = Buffer.from(data);
  const run = async (sql: string): Promise<void> => {
    setup.onInsert?.(sql);
    statements.push(sql.replaceAll('`', ''));
  };
  const write = async (request: ImportedRows): Promise<ImportOutcome> => {
    const rows = printRows(request);
    const reasons = rows.map(({ values }) => setup.refusalOf?.(values));
    const stored = rows.filter((_, i) => reasons[i] === undefined);
    await run(printInsert(stored, request.rule));
    const refusals = reasons.flatMap((reason, i) =>
      reason === undefined ? [] : { reason, rows: [i] },
    );
    return { refusals, discarded: 0 };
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
    maxWriteBytes,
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
      createDatabase: run,
      execute: run,
      write,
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
