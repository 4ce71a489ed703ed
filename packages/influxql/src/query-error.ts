/** A statement that parses and cannot be run. */
export class InfluxQueryError extends Error {
  override readonly name = 'InfluxQueryError';
}
