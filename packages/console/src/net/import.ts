/** Connects the importer to a file in the browser and to the REST API. */
import { decode, encode } from '@tdnode/codec';
import type { SqlDialect } from '@tdnode/common';
import { ROW_IMPORT_PATH, failureShape, rowImport, rowsImported } from '@tdnode/contracts';
import {
  parseImportOptions,
  type FileBytes,
  type ImportJob,
  type ImportOutcome,
  type ImportedRows,
} from '@tdnode/importer';
import { gunzip } from './gunzip.ts';
import { ServerError, serverErrorOf } from './server-error.ts';
import type { Session } from './session.ts';
import { queryAllRows, runSql } from './sql.ts';

/** The inputs of the Import page. */
export interface ImportRequest {
  readonly data: Blob;
  readonly db: string;
  readonly table: string;
  /** The dialect of the Query page, which decides the defaults of a new database. */
  readonly dialect?: SqlDialect | undefined;
  /** The importer's options, as typed. */
  readonly options: Readonly<Record<string, string>>;
}

/** Even with text of three bytes per character, this is below the 1 MiB that proxies allow by default. */
const WRITE_BYTES = 1 << 18;
const BINARY_TYPE = 'application/octet-stream';
const CHUNK_BYTES = 1 << 18;

/** Reads a file in pieces small enough to keep the page responsive. */
async function* chunksOf(data: Blob): AsyncGenerator<Uint8Array> {
  for (let from = 0; from < data.size; from += CHUNK_BYTES)
    yield new Uint8Array(await data.slice(from, from + CHUNK_BYTES).arrayBuffer());
}

/** The file, as the importer reads it. */
function fileBytesOf(data: Blob): FileBytes {
  return {
    open: () => chunksOf(data),
    ranges: { size: data.size, read: (from, to) => data.slice(from, to).arrayBuffer() },
    gunzip,
  };
}

/** Throws ImportError for a bad option. */
export function importJob(
  session: Session,
  { data, db, table, dialect, options }: ImportRequest,
  signal: AbortSignal,
): ImportJob {
  return {
    ...fileBytesOf(data),
    target: { db, name: table },
    options: parseImportOptions({ ...options, create: 'yes' }),
    zone: session.zone,
    nowMs: Date.now(),
    maxWriteBytes: WRITE_BYTES,
    signal,
    database: {
      query: (sql) => queryAllRows(session, sql, signal),
      createDatabase: async (sql) => {
        await runSql(session, sql, { dialect, signal });
      },
      execute: async (sql) => {
        await runSql(session, sql, { dialect: 2, signal });
      },
      write: (rows) => writeRows(session, rows, signal),
    },
  };
}

async function writeRows(
  session: Session,
  rows: ImportedRows,
  signal: AbortSignal,
): Promise<ImportOutcome> {
  const answer = await fetch(ROW_IMPORT_PATH, {
    method: 'POST',
    headers: { Authorization: session.authorization, 'Content-Type': BINARY_TYPE },
    body: encode(rowImport, rows) as Uint8Array<ArrayBuffer>,
    signal,
  });
  // Not every response is binary: the REST port refuses a login in JSON, and a proxy may send
  // anything.
  if (answer.headers.get('Content-Type') !== BINARY_TYPE) throw await serverErrorOf(answer);
  const body = new Uint8Array(await answer.arrayBuffer());
  if (answer.ok) return decode(rowsImported, body);
  const { code, text, detail = '' } = decode(failureShape, body);
  throw new ServerError(code, text, detail);
}

/** Writes points of line protocol; throws the server's reason. */
export async function writeLines(
  session: Session,
  db: string,
  precision: string,
  lines: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const answer = await fetch(`/write?${new URLSearchParams({ db, precision })}`, {
    method: 'POST',
    headers: { Authorization: session.authorization },
    body: lines.join('\n'),
    signal,
  });
  if (answer.ok) return;
  const reported = answer.headers.get('X-Influxdb-Error');
  throw reported === null ? await serverErrorOf(answer) : new Error(reported);
}
