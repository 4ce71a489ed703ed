import { TimestampFormatter, vectorValue, type TimeZone, type Vector } from '@tdnode/common';
import type { ShapeColumn } from '../statements/statement.ts';
import { NULL_VALUE, ValueEncoder, type Format } from '../types/value-encoder.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';

/**
 * Writes the times of a nanosecond database exactly. Cut to microseconds, as in other results,
 * different rows would read back as one.
 */
export class NanosecondEncoder extends ValueEncoder {
  readonly #name: string;
  readonly #formatter: TimestampFormatter | undefined;
  #vector: Vector | undefined;

  constructor(column: ShapeColumn, zone: TimeZone, format: Format) {
    super(column, 'ns', zone, format);
    this.#name = column.name;
    if (format === 'text') this.#formatter = new TimestampFormatter(zone, 'ns', 'postgres');
  }

  override bind(vector: Vector, rows: number): number {
    this.#vector = vector;
    return super.bind(vector, rows);
  }

  override put(out: Buffer, at: number, row: number): number {
    const value = vectorValue(this.#vector!, row) as number | bigint | null;
    if (value === null) return NULL_VALUE;
    if (this.#formatter !== undefined) return this.#formatter.writeWide(out, at, BigInt(value));
    if (BigInt(value) % 1000n === 0n) return super.put(out, at, row);
    throw new PostgresError(
      SqlState.datetimeFieldOverflow,
      `the binary format cannot hold the nanoseconds of ${value} in column "${this.#name}": use text or csv`,
    );
  }
}
