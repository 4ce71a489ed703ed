import type { LogView } from './types.ts';

/** The last entry of a log, by which elections compare logs. */
export interface LogEnd {
  readonly lastTerm: number;
  readonly lastVersion: number;
}

/** The end of the part of `log` that reaches up to `version`. */
export function logEndAt(log: LogView, version: number): LogEnd {
  return { lastTerm: log.termOf(version), lastVersion: version };
}

/** Whether log `a` is less up to date than log `b`: by last term, and then by length. */
export function isBehind(a: LogEnd, b: LogEnd): boolean {
  return a.lastTerm === b.lastTerm ? a.lastVersion < b.lastVersion : a.lastTerm < b.lastTerm;
}
