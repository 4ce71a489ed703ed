/** Runs statements over REST. Aborting the request cancels the statement on the server. */
import { CHANGE_HEADER, DISCARDED_HEADER, WARNING_HEADER, type SqlDialect } from '@tdnode/common';
import { RFC_4180, RecordReader } from '@tdnode/importer';
import { ResultReader } from '../model/result-reader.ts';
import type { Row, Table } from '../model/table.ts';
import type { TimeSpan } from '../model/time-range.ts';
import { serverErrorOf } from './server-error.ts';
import type { Session } from './session.ts';

/** The result of a statement. */
export type StatementResult =
  | {
      readonly kind: 'affected';
      readonly rows: number;
      readonly discarded?: number;
      /** The id under which a `delete` or `update` can be undone. */
      readonly changeId?: number;
      /** A risk that the statement leaves; empty if there is none. */
      readonly warning?: string;
      readonly elapsedMs: number;
    }
  | {
      readonly kind: 'rows';
      readonly sql: string;
      /** The zone and database in which it ran. */
      readonly session: Session;
      /** As it was requested. */
      readonly dialect: SqlDialect | undefined;
      readonly table: Table;
      readonly elapsedMs: number;
      /**
       * Which side truncated the result: the server at its or the request's row limit, or this page at
       * `MAX_RESULT_BYTES`.
       */
      readonly truncatedBy: 'server' | 'page' | undefined;
      /** Why the server thinks that the result may be incomplete; empty if it does not. */
      readonly warning?: string;
      /** The values of `$from` and `$to`, if the statement had one of them. */
      readonly span?: TimeSpan | undefined;
      /** For a subscription, the total rows received; `table` holds only the newest. */
      readonly received?: number;
    };

/** The result of a statement that returns rows. */
export type RowsResult = Extract<StatementResult, { readonly kind: 'rows' }>;

/** How a statement runs. */
export interface RunOptions {
  /** undefined: the user's dialect, or else the server's. That is for what a user typed; the console's own SQL is in dialect 2. */
  readonly dialect: SqlDialect | undefined;
  /** The database of unqualified names. */
  readonly db?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The most rows that the server should send. Default: all, up to `MAX_RESULT_BYTES`. */
  readonly rowLimit?: number | undefined;
  /** Called with the number of rows received so far. */
  readonly onRows?: ((rows: number) => void) | undefined;
}

/** Memory limit for one result. */
const MAX_RESULT_BYTES = 100_000_000;

interface PostOptions extends Pick<RunOptions, 'db' | 'dialect' | 'signal' | 'rowLimit'> {
  readonly accept: string;
  readonly onHeaders?: (headers: Headers) => void;
}

/** Sends a statement to run in the session's zone; resolves with the body of a successful response. */
export async function postForBytes(
  session: Session,
  sql: string,
  { db = session.db, dialect, signal, rowLimit, accept, onHeaders }: PostOptions,
): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
  const path = db === undefined ? '/rest/sqlutc' : `/rest/sqlutc/${encodeURIComponent(db)}`;
  const query = new URLSearchParams({ tz: session.zone.name, response_format: '2' });
  if (dialect !== undefined) query.set('dialect', String(dialect));
  if (rowLimit !== undefined) query.set('row_limit', String(rowLimit));
  const response = await fetch(`${path}?${query}`, {
    method: 'POST',
    headers: {
      Authorization: session.authorization,
      'Content-Type': 'text/plain',
      Accept: accept,
    },
    body: sql,
    signal: signal ?? null,
  });
  if (!response.ok || response.body === null) throw await serverErrorOf(response);
  onHeaders?.(response.headers);
  return response.body;
}

/** Like `postForBytes`, for a response that is text. */
export async function postSql(
  session: Session,
  sql: string,
  options: PostOptions,
): Promise<AsyncIterable<string>> {
  const body = await postForBytes(session, sql, options);
  return body.pipeThrough(new TextDecoderStream());
}

/** Runs one statement. Throws ServerError, or an AbortError if `signal` is aborted. */
export async function runSql(
  session: Session,
  sql: string,
  { db, dialect, signal, rowLimit, onRows }: RunOptions,
): Promise<StatementResult> {
  const started = performance.now();
  const limitAbort = new AbortController();
  const either =
    signal === undefined ? limitAbort.signal : AbortSignal.any([signal, limitAbort.signal]);
  let discarded = 0;
  let changeId = 0;
  let warning = '';
  const onHeaders = (headers: Headers): void => {
    discarded = Number(headers.get(DISCARDED_HEADER));
    changeId = Number(headers.get(CHANGE_HEADER));
    warning = decodeURIComponent(headers.get(WARNING_HEADER) ?? '');
  };
  const body = await postSql(session, sql, {
    db,
    dialect,
    signal: either,
    rowLimit,
    accept: '*/*',
    onHeaders,
  });
  const reader = new ResultReader(session.zone);
  let truncatedBy: 'server' | 'page' | undefined;
  for await (const piece of body) {
    reader.push(piece);
    onRows?.(reader.rows);
    if (reader.bytes <= MAX_RESULT_BYTES) continue;
    truncatedBy = 'page';
    break;
  }
  if (truncatedBy === 'page') limitAbort.abort();
  else if (!reader.isComplete) throw new Error('the response was truncated');
  else if (reader.isTruncated) truncatedBy = 'server';
  const elapsedMs = performance.now() - started;
  const { table } = reader;
  const first = table.columns[0];
  if (first?.name === 'affected_rows' && table.columns.length === 1)
    return {
      kind: 'affected',
      rows: first.numbers[0] ?? 0,
      discarded,
      changeId,
      warning,
      elapsedMs,
    };
  return { kind: 'rows', sql, session, dialect, table, elapsedMs, truncatedBy, warning };
}

/**
 * Runs a small query for the console's own lists, and returns its rows as objects keyed by column
 * name.
 */
export async function queryRows(
  session: Session,
  sql: string,
  options?: Omit<RunOptions, 'dialect'>,
): Promise<Record<string, string | number | null>[]> {
  const result = await runSql(session, sql, { ...options, dialect: 2 });
  return result.kind === 'affected' ? [] : rowsOf(result.table);
}

/** Like `queryRows`, with strings for values. It reads CSV, which `restfulRowLimit` does not cut short. */
export async function queryAllRows(
  session: Session,
  sql: string,
  signal: AbortSignal | undefined,
): Promise<Record<string, string | null>[]> {
  let text = '';
  for await (const piece of await postSql(session, sql, { dialect: 2, signal, accept: 'text/csv' }))
    text += piece;
  const [names = [], ...rows] = new RecordReader(RFC_4180).push(text).map(({ fields }) => fields);
  return rows.map((fields) =>
    Object.fromEntries(names.map((name, i) => [name ?? '', fields[i] ?? null])),
  );
}

/** The rows of a small result, as objects keyed by column name. */
export function rowsOf({ columns, rows }: Table): Row[] {
  return Array.from({ length: rows }, (_, row) =>
    Object.fromEntries(
      columns.map((column) => [
        column.name,
        column.isNull(row)
          ? null
          : column.kind === 'text'
            ? column.textAt(row)
            : (column.exact.get(row) ?? column.numbers[row]!),
      ]),
    ),
  );
}
