/** Runs the statement `subscribe` over `/rest/subscribe`. */
import type { SqlDialect } from '@tdnode/common';
import { LiveRows, type ColumnMeta } from '../model/live-rows.ts';
import { liveSourceOf } from '../model/live-source.ts';
import type { Words } from '../words/en.ts';
import { ServerError } from './server-error.ts';
import { readLines } from './lines.ts';
import type { Session } from './session.ts';
import type { StatementResult } from './sql.ts';

/** How a subscription runs. */
export interface LiveOptions {
  readonly dialect: SqlDialect | undefined;
  readonly signal: AbortSignal;
  /** The texts of its own errors. */
  readonly words: Words['live'];
  /** Receives the retained rows: at the start, shortly after new ones arrive, and at the end. */
  readonly onResult: (result: StatementResult) => void;
}

/** A message other than `rows`. */
type Notice =
  | { readonly type: 'start' | 'idle'; readonly column_meta?: ColumnMeta }
  | {
      readonly type: 'failure';
      readonly code: number;
      readonly desc: string;
      readonly detail?: string;
    };

/** New rows are shown at most this often. */
const SHOW_MS = 250;

/** Ends only by throwing: ServerError or Error on failure, or an AbortError after `signal`. */
export async function followRows(
  session: Session,
  sql: string,
  { dialect, signal, words, onResult }: LiveOptions,
): Promise<never> {
  const { parameters, body } = liveSourceOf(sql, words.usage);
  const query = new URLSearchParams({
    ...parameters,
    time: 'utc',
    tz: session.zone.name,
  });
  if (dialect !== undefined) query.set('dialect', String(dialect));
  const started = performance.now();
  let live: LiveRows | undefined;
  let timer: number | undefined;
  const show = (): void => {
    clearTimeout(timer);
    timer = undefined;
    if (live === undefined) return;
    const { received } = live;
    const elapsedMs = performance.now() - started;
    onResult({
      kind: 'rows',
      sql,
      session,
      dialect,
      table: live.table(session.zone),
      elapsedMs,
      truncatedBy: undefined,
      received,
    });
  };
  const take = (line: string): void => {
    if (line.startsWith('{"type":"rows"')) {
      live!.add(line);
      timer ??= setTimeout(show, SHOW_MS);
      return;
    }
    const notice = JSON.parse(line) as Notice;
    if (notice.type === 'failure')
      throw new ServerError(notice.code, notice.desc, notice.detail ?? '');
    if (notice.type !== 'start') return;
    if (notice.column_meta === undefined) throw new Error(words.database);
    live = new LiveRows(notice.column_meta);
    show();
  };
  const db = session.db === undefined ? '' : `/${encodeURIComponent(session.db)}`;
  const headers = { Authorization: session.authorization };
  try {
    await readLines(
      `/rest/subscribe${db}?${query}`,
      { method: 'POST', headers, body, signal },
      take,
    );
    throw new Error(words.ended);
  } finally {
    show();
  }
}
