/** Connects the importer to a file in the browser and to the REST API. */
import { parseImportOptions, type ImportJob } from '@tdnode/importer';
import { serverErrorOf } from './server-error.ts';
import type { Session } from './session.ts';
import { queryAllRows, runSql } from './sql.ts';

/** The inputs of the Import page. */
export interface ImportRequest {
  readonly data: Blob;
  readonly db: string;
  readonly table: string;
  /** The importer's options, as typed. */
  readonly options: Readonly<Record<string, string>>;
}

/** Below the smallest `maxSQLLength` that a server can have. */
const MAX_SQL_BYTES = 65_000;
const CHUNK_BYTES = 1 << 18;

/** Reads a file in pieces small enough to keep the page responsive. */
export async function* chunksOf(data: Blob): AsyncGenerator<Uint8Array> {
  for (let from = 0; from < data.size; from += CHUNK_BYTES)
    yield new Uint8Array(await data.slice(from, from + CHUNK_BYTES).arrayBuffer());
}

async function* gunzip(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const source = chunks[Symbol.asyncIterator]();
  const input = new ReadableStream<BufferSource>({
    async pull(controller) {
      const chunk = await source.next();
      if (chunk.done === true) controller.close();
      else controller.enqueue(chunk.value as Uint8Array<ArrayBuffer>);
    },
  });
  const reader = input.pipeThrough(new DecompressionStream('gzip')).getReader();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) yield chunk.value;
}

/** Throws ImportError for a bad option. */
export function importJob(
  session: Session,
  { data, db, table, options }: ImportRequest,
  signal: AbortSignal,
): ImportJob {
  return {
    open: () => chunksOf(data),
    ranges: { size: data.size, read: (from, to) => data.slice(from, to).arrayBuffer() },
    gunzip,
    target: { db, name: table },
    options: parseImportOptions({ ...options, create: 'yes' }),
    zone: session.zone,
    maxSqlBytes: MAX_SQL_BYTES,
    signal,
    database: {
      query: (sql) => queryAllRows(session, sql, signal),
      async execute(sql, insert) {
        const answer = await runSql(session, sql + (insert?.hint ?? ''), { dialect: 2, signal });
        const { warning = '' } = answer;
        if (warning !== '') insert?.onWarning(warning);
        return answer.kind === 'affected' ? answer.rows : 0;
      },
    },
  };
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
