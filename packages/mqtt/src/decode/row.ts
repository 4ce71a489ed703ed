/** What every payload format is decoded into. */
import { BoundedError } from '@tdnode/common';
import type { FieldValue } from '@tdnode/protocols';
import type { FieldKind, SeriesKey } from '@tdnode/coordinator';

/** The rows that one message may have. */
export const ROWS_MAX = 50_000;

/** A supertable and tags, and the child table that they belong to. */
export interface Series {
  readonly key: SeriesKey;
  /** The key in the coordinator's cache. */
  readonly bytes: Uint8Array;
  readonly table: string;
}

/** The value of one column. */
export interface Field {
  readonly name: string;
  readonly value: NonNullable<FieldValue>;
  /** The kind of a new column, where that is not the one for a float, string or boolean. */
  readonly kind: FieldKind | undefined;
  /** A text that stands where a number may be meant, and so must not decide the type of a new column. */
  readonly isStandIn: boolean;
}

/** A clock that is set back by `shiftSeconds` at `atSeconds` since 1970. */
export interface ClockChange {
  readonly atSeconds: number;
  readonly shiftSeconds: number;
}

/** Whole seconds since 1970, and nanoseconds within the second. */
export interface Time {
  seconds: number;
  nanoseconds: number;
  /** Set for a local time that a clock change repeats. The time is then its first occurrence. */
  repeat: ClockChange | undefined;
}

/** One row. Without a time of its own, `seconds` is NaN until it gets the time of arrival. */
export interface Row extends Time {
  series: Series;
  fields: readonly Field[];
  /** A bare value as it was sent, which a string column takes instead of its number or boolean. */
  readonly text: string | undefined;
}

/** The rows of a message. A string is the reason why a row, or the whole message, is rejected. */
export type Decoded = readonly (Row | string)[];

/** Whether a value is what devices send in place of a missing reading. */
export function isPlaceholder(value: Field['value']): boolean {
  return (
    typeof value === 'string' &&
    /^(?:unavailable|unknown|undefined|none|null|nan|n\/a)$/i.test(value)
  );
}

/** A fault of a message or of one of its rows. */
export class MessageError extends BoundedError {
  /** Takes no stack trace, which costs several times as much as decoding a row. */
  constructor(message: string) {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** The text of a `MessageError`. Throws any other error. */
export function reasonOf(error: unknown): string {
  if (error instanceof MessageError) return error.message;
  throw error;
}

/** Throws MessageError unless a message may have this many rows. */
export function checkRowCount(count: number): void {
  if (count === 0) throw new MessageError('the payload has no rows');
  if (count > ROWS_MAX)
    throw new MessageError(`the payload has ${count} rows, and ${ROWS_MAX} are allowed`);
}
