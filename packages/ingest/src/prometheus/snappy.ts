/** Snappy's block format, which Prometheus uses for remote write and remote read. */

/**
 * The native addon. It is loaded at the start, because an upgrade may replace its files under the running server. On a platform
 * that it does not support, only the requests that await it fail.
 */
export const snappy = import('snappy');
snappy.catch(() => undefined); // reported to each request that awaits it
