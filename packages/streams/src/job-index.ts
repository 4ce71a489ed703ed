/**
 * The runner's only way to the code that computes a query. The bundle loads that code at the first
 * call, so a server without continuous queries or rollups does not keep it in memory.
 */
export { openStreamJob } from './stream-job.ts';
