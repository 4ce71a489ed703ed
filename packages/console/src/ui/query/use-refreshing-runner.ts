import type { SqlDialect } from '@tdnode/common';
import { useEffect, useRef, useState } from 'preact/hooks';
import { isRead } from '../../model/first-tokens.ts';
import { endsOf, usesEnds, usesRange, withRange } from '../../model/time-range.ts';
import type { Session } from '../../net/session.ts';
import { useRunner, type Outcome } from './use-runner.ts';
import type { RangeControl } from './use-time-range.ts';

/** The state and controls that `useRefreshingRunner` returns. */
export interface RefreshingRunner {
  readonly outcome: Outcome;
  /** Runs a statement over the time range. Resolves with undefined if a later one replaces it. */
  readonly submit: (session: Session, sql: string) => Promise<Outcome | undefined>;
  readonly cancel: () => void;
  /** Whether the last statement is rerun when the range changes. */
  readonly followsRange: boolean;
  readonly mayRepeat: boolean;
  /** 0 disables refresh. */
  readonly refreshMs: number;
  readonly setRefreshMs: (ms: number) => void;
}

/**
 * Runs a tab's statements, and reruns the last one when the time range or zone changes or the
 * refresh interval elapses. An inactive tab reruns nothing.
 */
export function useRefreshingRunner(
  session: Session,
  { range }: RangeControl,
  isActive: boolean,
  dialect: SqlDialect | undefined,
): RefreshingRunner {
  const { outcome, run, cancel } = useRunner(dialect);
  const [last, setLast] = useState({ sql: '', db: session.db });
  const [refreshMs, setRefreshMs] = useState(0);
  const mayRepeat = isRead(last.sql);
  const followsRange = mayRepeat && usesRange(last.sql);
  const ranWith = useRef({ range, zone: session.zone });
  const runNow = (own: Session, sql: string, replaces: boolean): Promise<Outcome | undefined> => {
    ranWith.current = { range, zone: own.zone };
    const now = Date.now();
    const span = usesEnds(sql) ? endsOf(range, now) : undefined;
    return run(own, withRange(sql, range, now), replaces, span);
  };
  const repeat = (replaces: boolean): void =>
    void runNow({ ...session, db: last.db }, last.sql, replaces);
  useEffect(() => {
    const isOutdated =
      ranWith.current.zone !== session.zone || (followsRange && ranWith.current.range !== range);
    if (mayRepeat && isActive && isOutdated) repeat(true);
  }, [range, session.zone, isActive]);
  useEffect(() => {
    if (refreshMs === 0 || !mayRepeat || !isActive) return undefined;
    const timer = setInterval(() => repeat(false), refreshMs);
    return () => clearInterval(timer);
  }, [refreshMs, last, isActive, range, dialect, session]);
  // A browser opens only six connections per server, so hidden tabs must not hold any.
  useEffect(() => {
    if (!isActive && outcome.kind === 'live') cancel();
  }, [isActive, outcome.kind]);
  const submit = (own: Session, sql: string): Promise<Outcome | undefined> => {
    setLast({ sql, db: own.db });
    return runNow(own, sql, true);
  };
  return { outcome, submit, cancel, followsRange, mayRepeat, refreshMs, setRefreshMs };
}
