/** Runs one statement at a time and tracks its status. */
import type { SqlDialect } from '@tdnode/common';
import { useEffect, useRef, useState } from 'preact/hooks';
import { verbOf } from '../../model/first-tokens.ts';
import type { TimeSpan } from '../../model/time-range.ts';
import { ServerError, errorMessageOf } from '../../net/server-error.ts';
import { followRows, type LiveOptions } from '../../net/live.ts';
import type { Session } from '../../net/session.ts';
import { runSql, type StatementResult, type RunOptions } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';

/** The status of the current or last statement. */
export type Outcome =
  | { readonly kind: 'nothing' | 'cancelled'; readonly result?: undefined }
  | {
      readonly kind: 'running';
      readonly rows: number;
      /**
       * The previous result, shown until the new one arrives. A large one is released at once to
       * avoid holding both.
       */
      readonly result: StatementResult | undefined;
    }
  | {
      readonly kind: 'failed';
      readonly message: string;
      readonly serverError: ServerError | undefined;
      /** The rows that a subscription delivered before it failed. */
      readonly result?: StatementResult | undefined;
    }
  | { readonly kind: 'answer' | 'live'; readonly result: StatementResult };

const MAX_KEPT_ROWS = 100_000;

function retainedResult({ result }: Outcome): StatementResult | undefined {
  return result?.kind === 'rows' && result.table.rows <= MAX_KEPT_ROWS ? result : undefined;
}

/** The state and controls that `useRunner` returns. */
export interface Runner {
  readonly outcome: Outcome;
  /** Does nothing while another statement runs, unless it `replaces` that one or that is a subscription. */
  readonly run: (
    session: Session,
    sql: string,
    replaces: boolean,
    span: TimeSpan | undefined,
  ) => Promise<Outcome | undefined>;
  /** Cancels the statement, on the server too. */
  readonly cancel: () => void;
}

/** The runner of one editor. A subscription runs until it is cancelled or replaced. */
export function useRunner(dialect: SqlDialect | undefined): Runner {
  const running = useRef<AbortController | undefined>(undefined);
  const isLive = useRef(false);
  const words = useWords().live;
  const [outcome, setOutcome] = useState<Outcome>({ kind: 'nothing' });
  useEffect(() => () => running.current?.abort(), []);
  const run = async (
    session: Session,
    sql: string,
    replaces: boolean,
    span: TimeSpan | undefined,
  ): Promise<Outcome | undefined> => {
    if (running.current !== undefined && !replaces && !isLive.current) return undefined;
    running.current?.abort();
    const own = (running.current = new AbortController());
    const noteRows = (rows: number): void => {
      if (running.current !== own) return;
      setOutcome((before) => ({ kind: 'running', rows, result: retainedResult(before) }));
    };
    noteRows(0);
    const onResult = (result: StatementResult): void => {
      if (running.current === own) setOutcome({ kind: 'live', result });
    };
    const options = { dialect, signal: own.signal };
    isLive.current = verbOf(sql) === 'subscribe';
    const after = isLive.current
      ? await liveOutcomeOf(session, sql, { ...options, words, onResult })
      : await outcomeOf(session, sql, { ...options, onRows: noteRows }, span);
    if (running.current !== own) return undefined;
    running.current = undefined;
    setOutcome(after);
    return after;
  };
  return { outcome, run, cancel: () => running.current?.abort() };
}

/** A select without `limit` must not read a whole table. The downloads have all rows. */
const MAX_SHOWN_ROWS = 100_000;

async function outcomeOf(
  session: Session,
  sql: string,
  options: RunOptions & { readonly signal: AbortSignal },
  span: TimeSpan | undefined,
): Promise<Outcome> {
  try {
    const result = await runSql(session, sql, { ...options, rowLimit: MAX_SHOWN_ROWS });
    return { kind: 'answer', result: result.kind === 'rows' ? { ...result, span } : result };
  } catch (error) {
    if (options.signal.aborted) return { kind: 'cancelled' };
    return failureOf(error);
  }
}

/** The rows of a subscription stay when it is stopped or fails. */
async function liveOutcomeOf(
  session: Session,
  sql: string,
  options: LiveOptions,
): Promise<Outcome> {
  let result: StatementResult | undefined;
  const onResult = (newest: StatementResult): void => options.onResult((result = newest));
  try {
    return await followRows(session, sql, { ...options, onResult });
  } catch (error) {
    if (!options.signal.aborted) return { ...failureOf(error), result };
    return result === undefined ? { kind: 'cancelled' } : { kind: 'answer', result };
  }
}

function failureOf(error: unknown): Extract<Outcome, { readonly kind: 'failed' }> {
  const serverError = error instanceof ServerError ? error : undefined;
  return { kind: 'failed', message: errorMessageOf(error), serverError };
}
