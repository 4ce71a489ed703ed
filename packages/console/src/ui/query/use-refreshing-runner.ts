import type { SqlDialect } from '@tdnode/common';
import { useEffect, useRef, useState } from 'preact/hooks';
import { usesRange, withRange } from '../../model/time-range.ts';
import type { Session } from '../../net/session.ts';
import { useRunner, type Outcome } from './use-runner.ts';
import type { RangeControl } from './use-time-range.ts';

/** Only read-only statements are rerun automatically. */
const READS = /^(?:--[^\n]*\n|\s)*(?:select|with|show|describe|explain)\b/iu;

/** The state and controls that `useRefreshingRunner` returns. */
export interface RefreshingRunner {
  readonly outcome: Outcome;
  /**
   * Runs a statement over the time range. Resolves with undefined if another one is running and
   * `replaces` is not set.
   */
  readonly submit: (sql: string, replaces?: boolean) => Promise<Outcome | undefined>;
  readonly cancel: () => void;
  /** Whether the last statement is rerun when the range changes. */
  readonly followsRange: boolean;
  readonly mayRepeat: boolean;
  /** 0 disables refresh. */
  readonly refreshMs: number;
  readonly setRefreshMs: (ms: number) => void;
}

/**
 * Runs a tab's statements, and reruns the last one when the time range changes or the refresh
 * interval elapses. An inactive tab reruns nothing.
 */
export function useRefreshingRunner(
  session: Session,
  { range }: RangeControl,
  isActive: boolean,
  dialect: SqlDialect | undefined,
): RefreshingRunner {
  const { outcome, run, cancel } = useRunner(session, dialect);
  const [last, setLast] = useState('');
  const [refreshMs, setRefreshMs] = useState(0);
  const mayRepeat = READS.test(last);
  const followsRange = mayRepeat && usesRange(last);
  const lastRange = useRef(range);
  const runNow = (sql: string, replaces = false): Promise<Outcome | undefined> => {
    lastRange.current = range;
    return run(withRange(sql, range, Date.now()), replaces);
  };
  useEffect(() => {
    if (followsRange && isActive && lastRange.current !== range) void runNow(last, true);
  }, [range, isActive]);
  useEffect(() => {
    if (refreshMs === 0 || !mayRepeat || !isActive) return undefined;
    const timer = setInterval(() => void runNow(last), refreshMs);
    return () => clearInterval(timer);
  }, [refreshMs, last, isActive, range, dialect]);
  // A browser opens only six connections per server, so hidden tabs must not hold any.
  useEffect(() => {
    if (!isActive && outcome.kind === 'live') cancel();
  }, [isActive, outcome.kind]);
  const submit = (sql: string, replaces = false): Promise<Outcome | undefined> => {
    setLast(sql);
    return runNow(sql, replaces);
  };
  return { outcome, submit, cancel, followsRange, mayRepeat, refreshMs, setRefreshMs };
}
