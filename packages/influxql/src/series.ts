/** Cuts the sorted rows of a query into series, and formats them as InfluxDB's JSON. */
import {
  SqlType,
  isNullString,
  stringText,
  vectorValue,
  type Batch,
  type Precision,
  type TimeZone,
  type Vector,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import type { CompiledSelect } from './compile/select.ts';
import { tickOf } from './compile/timeline.ts';
import type { SeriesHead, SeriesPart } from './results-json.ts';
import type { Epoch } from './session.ts';

/** What all series of one query have in common. */
export interface SeriesFormat {
  readonly name: string;
  readonly tags: readonly string[];
  readonly columns: readonly string[];
  readonly epoch: Epoch;
  readonly zone: TimeZone | undefined;
}

/** The result of a query. */
export interface RowSource {
  readonly columns: readonly ResultColumn[];
  readonly precision: Precision;
  readonly batches: AsyncIterable<Batch> | Iterable<Batch>;
}

/** A part ends once it has this many characters. */
const PART_LENGTH = 64 * 1024;

/** The series in parts. Only one batch is held at a time. */
export async function* seriesParts(
  { columns: heads, precision, batches }: RowSource,
  { tags, values, fixedTime }: CompiledSelect,
  format: SeriesFormat,
): AsyncGenerator<SeriesPart> {
  const tick = tickOf(precision);
  const keys = tags.filter((at) => at !== undefined);
  let current: readonly string[] | undefined;
  for await (const { rows, columns } of batches) {
    const cell = (at: number | undefined, row: number): Cell =>
      at === undefined ? null : cellOf(columns[at]!, row, heads[at]!.type);
    let head: SeriesHead | undefined;
    let json = '';
    for (let row = 0; row < rows; row++) {
      const mayStart = row === 0 || keys.some((at) => !repeats(columns[at]!, row));
      const own = mayStart ? tags.map((at) => String(cell(at, row) ?? '')) : current!;
      const starts =
        current === undefined || (mayStart && own.some((tag, i) => tag !== current![i]));
      if (json !== '' && (starts || json.length >= PART_LENGTH)) {
        yield { head, rows: json };
        [head, json] = [undefined, ''];
      }
      if (starts) head = headOf((current = own), format);
      const time = fixedTime ?? BigInt(cell(0, row)!) * tick;
      json += `${json === '' ? '[' : ',['}${timeJson(time, format)}`;
      for (const at of values) json += `,${cellJson(cell(at, row))}`;
      json += ']';
    }
    if (json !== '') yield { head, rows: json };
  }
}

function headOf(values: readonly string[], { name, tags, columns }: SeriesFormat): SeriesHead {
  const pairs = tags.map((tag, i) => [tag, values[i]!] as const);
  return { name, tags: pairs.length === 0 ? undefined : Object.fromEntries(pairs), columns };
}

/** Whether a row has the value of the row before it. */
function repeats(vector: Vector, row: number): boolean {
  if (vector.kind !== 'str') return Object.is(vector.data[row], vector.data[row - 1]);
  if (isNullString(vector, row) !== isNullString(vector, row - 1)) return false;
  const { bytes, offsets } = vector;
  const start = offsets[row]!;
  const length = start - offsets[row - 1]!;
  if (offsets[row + 1]! - start !== length) return false;
  for (let at = start; at < start + length; at++)
    if (bytes[at] !== bytes[at - length]) return false;
  return true;
}

/** Integers that a double would round are bigints. */
type Cell = number | bigint | string | boolean | null;

/** One value of a result. */
export function cellOf(vector: Vector, row: number, type: SqlType): Cell {
  const value = vectorValue(vector, row);
  if (value instanceof Uint8Array) return stringText(value, type);
  return type === SqlType.BOOL && value !== null ? value === 1 : value;
}

/** JSON has no infinity, which Prometheus may have stored. */
function cellJson(value: Cell): string {
  if (typeof value === 'number' && !Number.isFinite(value)) return 'null';
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}

const perUnit: { readonly [E in Exclude<Epoch, undefined>]: bigint } = {
  ns: 1n,
  u: 1000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
};

/** A time as JSON: a number, or a string in the zone's local time (UTC by default). */
function timeJson(nanoseconds: bigint, { epoch, zone }: SeriesFormat): string {
  if (epoch !== undefined) return String(nanoseconds / perUnit[epoch]);
  const second = 1_000_000_000n;
  const rest = ((nanoseconds % second) + second) % second;
  const utcMs = Number((nanoseconds - rest) / 1_000_000n);
  const ahead = zone?.offsetMs(utcMs) ?? 0;
  const whole = new Date(utcMs + ahead).toISOString().slice(0, 19);
  const fraction = String(rest)
    .padStart(9, '0')
    .replace(/(?<!0)0+$/u, '');
  return `"${whole}${fraction === '' ? '' : `.${fraction}`}${ahead === 0 ? 'Z' : offsetText(ahead)}"`;
}

function offsetText(aheadMs: number): string {
  const minutes = Math.abs(aheadMs) / 60_000;
  const two = (value: number): string => String(Math.trunc(value)).padStart(2, '0');
  return `${aheadMs < 0 ? '-' : '+'}${two(minutes / 60)}:${two(minutes % 60)}`;
}
