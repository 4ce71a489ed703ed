/** Bounds on the work that one call of a job does. */

/** Maximum windows per run. */
export const WINDOWS_MAX = 4096;
/** The same with `partition by`, where each window has a row per table. */
export const PARTITIONED_WINDOWS_MAX = 32;
/** Maximum stored rows kept in memory for comparison while windows are recomputed. */
export const COMPARED_ROWS_MAX = 20_000;
