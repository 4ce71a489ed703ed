import { TaosError, errorMessageOf, type Account } from '@tdnode/common';
import { LineParser } from '@tdnode/protocols';
import type { EpochUnit } from '@tdnode/sql';
import {
  PointBatch,
  type FieldColumn,
  type MeasurementRows,
  type SeriesKey,
} from '@tdnode/coordinator';
import {
  MessageError,
  checkRowCount,
  isPlaceholder,
  reasonOf,
  type Decoded,
  type Field,
  type Row,
  type Series,
} from './row.ts';

/** The batch keeps every series key that it has seen, so it is replaced after taking this much. */
const BATCH_BYTES = 4 * 1024 * 1024;

/** Reads line protocol into rows, so that the topic and the time of arrival apply as they do to JSON. */
export class LineReader {
  readonly #unit: EpochUnit;
  readonly #account: Account;
  readonly #parser = new LineParser();
  #batch = new PointBatch();

  constructor(unit: EpochUnit, account: Account) {
    this.#unit = unit;
    this.#account = account;
  }

  /** Throws MessageError. */
  read(payload: Uint8Array, seriesOf: (sent: SeriesKey) => Series): Decoded {
    const batch = this.#batch;
    batch.memory.account = this.#account;
    try {
      this.#parser.parse(payload, this.#unit, NaN, batch);
      checkRowCount(batch.used.reduce((sum, { rows }) => sum + rows, batch.refusals.length));
      const lines = batch.refusals.map(({ line, reason }): [number, Row | string] => [
        line,
        reason,
      ]);
      for (const rows of batch.used)
        for (let i = 0; i < rows.rows; i++) {
          const sent = batch.newSeries.get(rows.series[i]!)!;
          lines.push([rows.lines[i]!, rowAt(rows, i, () => seriesOf(sent))]);
        }
      return lines.sort(([a], [b]) => a - b).map(([, row]) => row);
    } catch (error) {
      throw error instanceof TaosError ? new MessageError(errorMessageOf(error)) : error;
    } finally {
      batch.clear();
      if (batch.memory.allocatedBytes > BATCH_BYTES) this.#batch = new PointBatch();
    }
  }
}

function rowAt(rows: MeasurementRows, row: number, seriesOf: () => Series): Row | string {
  const fields = rows.fields
    .filter((field) => !field.isNull(row))
    .map((field) => {
      const value = valueOf(field, row);
      return { name: field.name, value, kind: field.kind, isStandIn: isPlaceholder(value) };
    });
  const [seconds, nanoseconds] = [rows.seconds[row]!, rows.nanoseconds[row]!];
  try {
    return { series: seriesOf(), fields, text: undefined, seconds, nanoseconds, repeat: undefined };
  } catch (error) {
    return reasonOf(error);
  }
}

function valueOf(
  { kind, numbers, exact, text, offsets }: FieldColumn,
  row: number,
): Field['value'] {
  if (kind === 'string')
    return Buffer.from(text.subarray(offsets[row], offsets[row + 1])).toString();
  return kind === 'boolean' ? numbers[row] === 1 : (exact.get(row) ?? numbers[row]!);
}
