/** The rules by which one write overrides its database's `update` option. */

/**
 * What happens to a row whose table has its timestamp already. `ignore` discards and counts it.
 * `overwrite` stores the values that it names, NULLs included, and keeps the others.
 */
export type DuplicateRule = 'ignore' | 'overwrite';

/**
 * The rules that a submit can have. Only schemaless points use `complete`, which keeps a stored row's
 * values and fills in its NULLs.
 */
export const SUBMIT_RULES = ['ignore', 'overwrite', 'complete'] as const;
/** One of `SUBMIT_RULES`. */
export type SubmitRule = (typeof SUBMIT_RULES)[number];

/** For `orderByTime`, in place of a value of `update`: each column takes its first value that is not NULL. */
export const FIRST_VALUES = -1;

/**
 * The most bytes of a write together with the stored values that its rows are combined with. The
 * result is one WAL record, which must fit a replication frame.
 */
export const MAX_COMBINED_BYTES = 32 * 1024 * 1024;

/** The HTTP response header with the number of discarded rows. */
export const DISCARDED_HEADER = 'x-taos-discarded';

/** What a writer asks for. */
export interface DuplicateOptions {
  readonly rule?: DuplicateRule | undefined;
  /** Under `update 0`, the result says how many rows were discarded. */
  readonly countsDiscarded?: boolean;
  /** Under `update 2`, a NULL erases the stored value. */
  readonly nullErases?: boolean;
}

/** The rule for a database with this `update`, or undefined if the option alone does what is asked. */
export function duplicateRuleOf(
  { rule, countsDiscarded, nullErases }: DuplicateOptions,
  update: number,
): DuplicateRule | undefined {
  if (rule !== undefined) return rule;
  if (update === 0 && countsDiscarded === true) return 'ignore';
  return update === 2 && nullErases === true ? 'overwrite' : undefined;
}

/** The `update` with which `orderByTime` resolves the duplicates within a write. */
export function updateWithin(
  rule: SubmitRule | undefined,
  update: number,
  omitsValues: boolean,
): number {
  if (rule === undefined) return update;
  if (rule === 'ignore') return 0;
  if (rule === 'complete') return FIRST_VALUES;
  return omitsValues ? 2 : 1;
}
