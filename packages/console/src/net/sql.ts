/** Statements over REST. Ending the request ends the statement at the server. */
import { AnswerReader } from '../model/answer-reader.ts';
import type { Table } from '../model/table.ts';
import { refusalOf } from './failure.ts';
import type { Session } from './session.ts';

/** What a statement brought. */
export type Answer =
  | { readonly kind: 'affected'; readonly rows: number; readonly elapsedMs: number }
  | {
      readonly kind: 'rows';
      readonly table: Table;
      readonly elapsedMs: number;
      /** Who cut it off: the server at `restfulRowLimit`, or this page at its memory. */
      readonly cut: 'server' | 'page' | undefined;
    };

/** How a statement runs. */
export interface RunOptions {
  /** What bare names belong to. */
  readonly db?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Hears how many rows have come. */
  readonly onRows?: ((rows: number) => void) | undefined;
}

/** An answer takes at most this much of the page's memory. */
export const MAX_ANSWER_BYTES = 100_000_000;

/** Runs one statement; throws Refusal, or an AbortError when `signal` ended it. */
export async function runSql(
  session: Session,
  sql: string,
  { db, signal, onRows }: RunOptions = {},
): Promise<Answer> {
  const started = performance.now();
  const enough = new AbortController();
  const answer = await fetch(
    `/rest/sqlutc${db === undefined ? '' : `/${encodeURIComponent(db)}`}`,
    {
      method: 'POST',
      headers: { Authorization: session.authorization, 'Content-Type': 'text/plain' },
      body: sql,
      signal: signal === undefined ? enough.signal : AbortSignal.any([signal, enough.signal]),
    },
  );
  if (!answer.ok || answer.body === null) throw await refusalOf(answer);
  const reader = new AnswerReader();
  let cut: 'server' | 'page' | undefined;
  for await (const piece of answer.body.pipeThrough(new TextDecoderStream())) {
    reader.push(piece);
    onRows?.(reader.rows);
    if (reader.bytes <= MAX_ANSWER_BYTES) continue;
    cut = 'page';
    break;
  }
  if (cut === 'page') enough.abort();
  else if (!reader.isWhole) throw new Error('the response was truncated');
  else if (reader.isTruncated) cut = 'server';
  const elapsedMs = performance.now() - started;
  const { table } = reader;
  const first = table.columns[0];
  if (first?.name === 'affected_rows' && table.columns.length === 1)
    return { kind: 'affected', rows: first.numbers[0] ?? 0, elapsedMs };
  return { kind: 'rows', table, elapsedMs, cut };
}

/** A small answer as rows of texts and numbers by column, for the page's own lists. */
export async function askRows(
  session: Session,
  sql: string,
  options?: RunOptions,
): Promise<Record<string, string | number | null>[]> {
  const answer = await runSql(session, sql, options);
  if (answer.kind === 'affected') return [];
  const { columns, rows } = answer.table;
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
