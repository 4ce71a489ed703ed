/** Runs one statement at a time, and knows how it goes. */
import type { SqlDialect } from '@tdnode/common';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Refusal, sentenceOf } from '../../net/failure.ts';
import type { Session } from '../../net/session.ts';
import { runSql, type Answer, type RunOptions } from '../../net/sql.ts';

/** How a statement goes or went. */
export type Outcome =
  | { readonly kind: 'nothing' | 'cancelled'; readonly answer?: undefined }
  | {
      readonly kind: 'running';
      readonly rows: number;
      /** What stands there until the new answer comes; a long one is let go at once, since two take twice the memory. */
      readonly answer: Answer | undefined;
    }
  | {
      readonly kind: 'failed';
      readonly sentence: string;
      readonly refusal: Refusal | undefined;
      readonly answer?: undefined;
    }
  | { readonly kind: 'answer'; readonly answer: Answer };

const MAX_KEPT_ROWS = 100_000;

function keptAnswer({ answer }: Outcome): Answer | undefined {
  return answer?.kind === 'rows' && answer.table.rows <= MAX_KEPT_ROWS ? answer : undefined;
}

/** What a runner can be told. */
export interface Runner {
  readonly outcome: Outcome;
  /** Does nothing while another statement runs, unless it `replaces` that one. */
  readonly run: (sql: string, replaces?: boolean) => Promise<Outcome | undefined>;
  /** Ends the statement, at the server too. */
  readonly cancel: () => void;
}

/** See the head of this file. */
export function useRunner(session: Session, dialect: SqlDialect | undefined): Runner {
  const running = useRef<AbortController | undefined>(undefined);
  const [outcome, setOutcome] = useState<Outcome>({ kind: 'nothing' });
  useEffect(() => () => running.current?.abort(), []);
  const run = async (sql: string, replaces = false): Promise<Outcome | undefined> => {
    if (running.current !== undefined && !replaces) return undefined;
    running.current?.abort();
    const own = (running.current = new AbortController());
    const noteRows = (rows: number): void => {
      if (running.current !== own) return;
      setOutcome((before) => ({ kind: 'running', rows, answer: keptAnswer(before) }));
    };
    noteRows(0);
    const after = await outcomeOf(session, sql, { dialect, signal: own.signal, onRows: noteRows });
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
    const refusal = error instanceof Refusal ? error : undefined;
    return { kind: 'failed', sentence: sentenceOf(error), refusal };
  }
}
