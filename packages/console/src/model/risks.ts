/** Arranges the rows of `show cluster risks` by database. The server alone judges them. Pure. */
import { MONITOR_DB } from './cluster-state.ts';
import type { Row } from './table.ts';

/** A row of `show cluster risks`. Its kinds and statuses are text, since a later release may add some. */
export interface Risk {
  readonly db: string;
  readonly kind: string;
  readonly status: string;
  readonly seconds: number | undefined;
  readonly remedy: string;
  readonly needs: string;
  readonly detail: string;
}

/** Returns the risks of each database, in the server's order. The monitor's own is left out. */
export function risksByDatabase(rows: readonly Row[]): Risk[][] {
  const byDb = new Map<string, Risk[]>();
  for (const risk of rows.map(riskOf)) {
    if (risk.db === MONITOR_DB) continue;
    byDb.set(risk.db, [...(byDb.get(risk.db) ?? []), risk]);
  }
  return [...byDb.values()];
}

/** Whether the server has found something to mend. */
export function isAtRisk({ status }: Risk): boolean {
  return !['ok', 'unknown', 'empty'].includes(status);
}

const UNITS_MS = [86_400_000, 3_600_000, 60_000] as const;
const SECOND_MS = 1000;

/** Rounds a time to the largest unit of which it has at least two. The result is in ms. */
export function roughMs(seconds: number): number {
  const ms = Math.max(1, seconds) * SECOND_MS;
  const unit = UNITS_MS.find((one) => ms >= 2 * one) ?? SECOND_MS;
  return Math.round(ms / unit) * unit;
}

function riskOf(row: Row): Risk {
  return {
    db: String(row['db']),
    kind: String(row['risk']),
    status: String(row['status']),
    seconds: row['seconds'] === null ? undefined : Number(row['seconds']),
    remedy: String(row['remedy']),
    needs: String(row['needs']),
    detail: String(row['detail']),
  };
}
