/** What `show cluster risks`, the console and the metrics say of a database. */

/** What may happen. `zone` is judged only if dnodes have zones. */
export type RiskKind = 'host' | 'zone' | 'disk' | 'power' | 'backup' | 'space';

/** What a failure can cost, worst first. */
export const COSTS = ['loses_all', 'loses_newest', 'outage'] as const;
export type Cost = (typeof COSTS)[number];

/** `unknown` means that the facts could not be checked, and `empty` that there are no tables to lose. */
export type RiskStatus =
  | 'ok'
  | 'unknown'
  | 'empty'
  | Cost
  | 'no_backup'
  | 'old_backup'
  | 'full_soon'
  | 'full';

/** How to end a risk. */
export interface Mend {
  /** The statement, if there is one. */
  readonly remedy?: string | undefined;
  /** What no statement can do, and must come first. */
  readonly needs?: string | undefined;
}

/** The judgement of one kind of risk. */
export interface Verdict extends Mend {
  readonly status: RiskStatus;
  /** The writes that a power cut can lose, a backup's age, or the time until a disk is full. */
  readonly seconds?: number;
  readonly detail: string;
}

export interface DatabaseRisk extends Verdict {
  readonly db: string;
  readonly risk: RiskKind;
}
