/** Turns records into rows: their table, their time and their values. */
import { shown } from '../import-error.ts';
import type { PlannedColumn } from '../plan/column-converters.ts';
import { hasWidth } from '../plan/file-columns.ts';
import type { ImportPlan, ImportTarget } from '../plan/import-plan.ts';
import { BROKEN_REASON, type CsvRecord } from '../read/record-reader.ts';
import type { TimeConverter } from '../time/time-converter.ts';
import { isBad, type BadValue, type Value } from '../values/converters.ts';
import { Destinations, type Destination } from './destinations.ts';
import { valueOf } from './record-values.ts';

/** A converted row. `RowSequencer` completes it. */
export interface Row {
  readonly destination: Destination;
  /** Ticks since 1970. */
  time: number | bigint;
  /** By `valueColumns`; undefined where the record has no field. */
  values: readonly (Value | undefined)[];
  /** As in `TimeConverter`. */
  ms: number;
  readonly nanos: number;
  readonly shiftMs: number;
  readonly cutDigits: string;
  readonly line: number;
  /** Once this row is written, so are all up to this line. */
  doneLine: number;
  isRepeat: boolean;
}

/** The columns after the timestamp. */
export function valueColumns({ columns }: ImportPlan): PlannedColumn[] {
  return columns.filter(({ role }) => role === 'column');
}

/** Converts the rows of one file, in order. */
export class RowConverter {
  readonly destinations: Destinations;
  readonly timeConverter: TimeConverter;
  readonly #plan: ImportPlan;
  readonly #time: PlannedColumn;
  readonly #values: readonly PlannedColumn[];

  constructor(plan: ImportPlan, target: ImportTarget) {
    this.#plan = plan;
    this.destinations = new Destinations(plan, target);
    this.#time = plan.columns.find(({ role }) => role === 'time')!;
    this.timeConverter = this.#time.converter as TimeConverter;
    this.#values = valueColumns(plan);
  }

  convert(record: CsvRecord): Row | BadValue {
    const { line, storedAs } = record;
    if (!hasWidth(record, this.#plan.fileColumns.length)) return this.#malformed(record);
    for (const { index, name } of this.#plan.vacantColumns)
      if (record.fields[index] !== null)
        return { reason: `the table has no column ${name}; add it, or set ignore='${name}'` };
    const time = this.#timeOf(record);
    if (typeof time === 'object') return time;
    const values: (Value | undefined)[] = [];
    for (const column of this.#values) {
      const value = valueOf(column, record);
      if (isBad(value)) return value;
      values.push(storedAs?.[column.source.index] === 'absent' ? undefined : value);
    }
    const destination = this.destinations.of(record);
    if ('reason' in destination) return destination;
    const { ms, nanos, shiftMs, cutDigits } = this.timeConverter;
    return {
      destination,
      time,
      values,
      ms,
      nanos,
      shiftMs,
      cutDigits,
      line,
      doneLine: line,
      isRepeat: false,
    };
  }

  #timeOf(record: CsvRecord): number | bigint | BadValue {
    const { name, milliseconds } = this.#time;
    const time = valueOf(this.#time, record) as number | bigint | null | BadValue;
    if (time === null) return { reason: `column ${name}: the timestamp is missing` };
    if (milliseconds === undefined || typeof time === 'object') return time;
    const field = record.fields[milliseconds.index] ?? '';
    if (/^\d{1,3}$/.test(field)) return this.timeConverter.addMs(Number(field));
    return { reason: `column ${milliseconds.name}: ${shown(field)} is not 0 to 999 milliseconds` };
  }

  #malformed({ fields, isBroken, problem }: CsvRecord): BadValue {
    if (isBroken) return { reason: problem ?? BROKEN_REASON };
    const { separator } = this.#plan.file;
    const width = this.#plan.fileColumns.length;
    const hint =
      fields.length > width && separator !== undefined
        ? `; a value that contains the separator ${shown(separator)} needs double quotes`
        : '';
    return { reason: `${fields.length} field(s) instead of ${width}${hint}` };
  }
}
