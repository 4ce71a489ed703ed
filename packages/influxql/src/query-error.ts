/** The error for a statement that parses but cannot be run. */
export class InfluxQueryError extends Error {
  override readonly name = 'InfluxQueryError';
}
