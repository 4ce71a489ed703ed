import { BoundedError } from '@tdnode/common';

/** The error for a statement that parses but cannot be run. */
export class InfluxQueryError extends BoundedError {
  override readonly name = 'InfluxQueryError';
}
