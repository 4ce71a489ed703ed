/** Bounds on the work that one call of a job does. */

/** Maximum windows per run. */
export const WINDOWS_MAX = 4096;
/** The same with `partition by`, where each window has a row per table. */
export const PARTITIONED_WINDOWS_MAX = 32;
/** Maximum stored rows kept in memory for comparison while windows are recomputed. */
export const COMPARED_ROWS_MAX = 20_000;
/**
 * Maximum tables whose results are being deleted at once. A delete takes far less work than the wait
 * for a disk. Each has its own range, which pipes repeat at their targets, so they are not joined.
 */
export const DELETES_IN_FLIGHT = 16;
