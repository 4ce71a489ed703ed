/** Runs one statement at a time and tracks its status. */
import type { SqlDialect } from '@tdnode/common';
import { useEffect, useRef, useState } from 'preact/hooks';
import { verbOf } from '../../model/first-tokens.ts';
import { Refusal, sentenceOf } from '../../net/failure.ts';
import { followRows, type LiveOptions } from '../../net/live.ts';
import type { Session } from '../../net/session.ts';
import { runSql, type Answer, type RunOptions } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';

/** The status of the current or last statement. */
export type Outcome =
  | { readonly kind: 'nothing' | 'cancelled'; readonly answer?: undefined }
  | {
      readonly kind: 'running';
      readonly rows: number;
      /**
       * The previous result, shown until the new one arrives. A large one is released at once to
       * avoid holding both.
       */
      readonly answer: Answer | undefined;
    }
  | {
      readonly kind: 'failed';
      readonly sentence: string;
      readonly refusal: Refusal | undefined;
      /** The rows that a subscription delivered before it failed. */
      readonly answer?: Answer | undefined;
    }
  | { readonly kind: 'answer' | 'live'; readonly answer: Answer };

const MAX_KEPT_ROWS = 100_000;

function keptAnswer({ answer }: Outcome): Answer | undefined {
  return answer?.kind === 'rows' && answer.table.rows <= MAX_KEPT_ROWS ? answer : undefined;
}

/** The state and controls that `useRunner` returns. */
export interface Runner {
  readonly outcome: Outcome;
  /** Does nothing while another statement runs, unless it `replaces` that one or that is a subscription. */
  readonly run: (sql: string, replaces?: boolean) => Promise<Outcome | undefined>;
  /** Cancels the statement, on the server too. */
  readonly cancel: () => void;
}

/** The runner of one editor. A subscription runs until it is cancelled or replaced. */
export function useRunner(session: Session, dialect: SqlDialect | undefined): Runner {
  const running = useRef<AbortController | undefined>(undefined);
  const isLive = useRef(false);
  const words = useWords().live;
  const [outcome, setOutcome] = useState<Outcome>({ kind: 'nothing' });
  useEffect(() => () => running.current?.abort(), []);
  const run = async (sql: string, replaces = false): Promise<Outcome | undefined> => {
    if (running.current !== undefined && !replaces && !isLive.current) return undefined;
    running.current?.abort();
    const own = (running.current = new AbortController());
    const noteRows = (rows: number): void => {
      if (running.current !== own) return;
      setOutcome((before) => ({ kind: 'running', rows, answer: keptAnswer(before) }));
    };
    noteRows(0);
    const onAnswer = (answer: Answer): void => {
      if (running.current === own) setOutcome({ kind: 'live', answer });
    };
    const options = { dialect, signal: own.signal };
    isLive.current = verbOf(sql) === 'subscribe';
    const after = isLive.current
      ? await liveOutcomeOf(session, sql, { ...options, words, onAnswer })
      : await outcomeOf(session, sql, { ...options, onRows: noteRows });
    if (running.current !== own) return undefined;
    running.current = undefined;
    setOutcome(after);
    return after;
  };
  return { outcome, run, cancel: () => running.current?.abort() };
}

async function outcomeOf(
  session: Session,
  sql: string,
  options: RunOptions & { readonly signal: AbortSignal },
): Promise<Outcome> {
  try {
    return { kind: 'answer', answer: await runSql(session, sql, options) };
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
  let answer: Answer | undefined;
  const onAnswer = (newest: Answer): void => options.onAnswer((answer = newest));
  try {
    return await followRows(session, sql, { ...options, onAnswer });
  } catch (error) {
    if (!options.signal.aborted) return { ...failureOf(error), answer };
    return answer === undefined ? { kind: 'cancelled' } : { kind: 'answer', answer };
  }
}

function failureOf(error: unknown): Extract<Outcome, { readonly kind: 'failed' }> {
  const refusal = error instanceof Refusal ? error : undefined;
  return { kind: 'failed', sentence: sentenceOf(error), refusal };
}
