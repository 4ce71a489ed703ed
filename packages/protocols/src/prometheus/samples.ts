/**
 * Labels and samples, which both versions of remote write encode alike:
 *
 *   Label { 1: string name, 2: string value }   Sample { 1: double value, 2: int64 milliseconds }
 *
 * A metric is a supertable with the column `value` and one tag per label. A staleness marker is
 * stored as NULL. So is any other NaN, and the column `_nan` is then true.
 */
import { isUtf8 } from 'node:buffer';
import { RecentValues } from '@tdnode/common';
import type { PointBatch, SeriesKey } from '@tdnode/coordinator';
import { PbfReader } from 'pbf';
import { setField } from '../add-point.ts';
import { BadRequestError } from '../failure.ts';
import { NAME, metricKey } from './metric-key.ts';

/** The column of all samples. */
export const VALUE = 'value';
/** The column that distinguishes a NaN from a staleness marker. */
export const IS_NAN = '_nan';
/** The bits of the NaN by which Prometheus marks the end of a series. */
export const STALE_MARKER = 0x7ff0000000000002n;
/** The wire type of strings and messages. */
export const LENGTH_DELIMITED = 2;
/** The first byte of a sample in a series. */
export const SAMPLE_TAG = 0x12;

/** The first bytes of a sample's value and of its time. */
const VALUE_TAG = 0x09;
const TIME_TAG = 0x10;
/**
 * The size of a typical sample: a value, and a time between 1971 and 2109, whose varint takes six
 * bytes.
 */
const PLAIN_BYTES = 1 + 8 + 1 + 6;

type Label = readonly [name: string, value: string];
const recentLabels = new RecentValues<Label>();
/** Collects the labels of one series, so that its key gets an array of their exact number. */
const labels: Label[] = [];

/** Counts of the parts of a request that are not stored, apart from refused samples. */
export interface Unstored {
  exemplars: number;
}

/** The position after the string or message that the reader is at; throws if that is beyond `end`. */
export function endOfField(reader: PbfReader, end: number): number {
  if (reader.type !== LENGTH_DELIMITED)
    throw new BadRequestError('a field has the wrong wire type');
  const fieldEnd = reader.readVarint() + reader.pos;
  if (fieldEnd > end) throw new BadRequestError('a message is truncated');
  return fieldEnd;
}

/** Throws unless the reader has stopped exactly at the end of the body. */
export function requireEnd({ pos, length }: PbfReader): void {
  if (pos !== length)
    throw new BadRequestError(`the body is truncated or corrupt at byte ${Math.min(pos, length)}`);
}

/** Reads the samples of one request into its batch. */
export class SampleReader {
  readonly #reader: PbfReader;
  readonly #batch: PointBatch;

  constructor(reader: PbfReader, batch: PointBatch) {
    this.#reader = reader;
    this.#batch = batch;
  }

  /**
   * Fast path: reads a typical sample, including its tag. Returns false if the reader is at
   * anything else.
   */
  readPlain(series: number, line: number, end: number): boolean {
    const { buf, pos, dataView } = this.#reader;
    const next = pos + 2 + PLAIN_BYTES;
    if (next > end || buf[pos] !== SAMPLE_TAG || buf[pos + 1] !== PLAIN_BYTES) return false;
    if (buf[pos + 2] !== VALUE_TAG || buf[pos + 11] !== TIME_TAG) return false;
    const low = dataView.getUint32(pos + 12, true);
    const high = dataView.getUint16(pos + 16, true);
    if ((low & 0x80808080) >>> 0 !== 0x80808080 || (high & 0x8080) !== 0x80) return false;
    const lower =
      (low & 0x7f) | ((low >>> 1) & 0x3f80) | ((low >>> 2) & 0x1fc000) | ((low >>> 3) & 0xfe00000);
    const upper = (high & 0x7f) | ((high >>> 1) & 0x3f80);
    this.#add(series, line, pos + 3, upper * 2 ** 28 + lower);
    this.#reader.pos = next;
    return true;
  }

  /** Reads any sample whose tag has been read. A string for `series` is the reason for refusing it. */
  read(series: number | string, line: number, end: number): void {
    const reader = this.#reader;
    const sampleEnd = endOfField(reader, end);
    let valueAt = -1;
    let time = 0;
    for (let part = reader.nextField(sampleEnd); part !== 0; part = reader.nextField(sampleEnd)) {
      if (part === 1 && reader.type === 1) valueAt = reader.pos;
      if (part === 2) time = reader.readVarint(true);
      else reader.skip(reader.type);
    }
    if (reader.pos > sampleEnd) throw new BadRequestError('a sample is truncated');
    if (typeof series === 'string') this.#batch.refuse(line, series);
    else this.#add(series, line, valueAt, time);
  }

  /** Refuses the native histogram that the reader is at. */
  refuseHistogram(series: number | string, line: number): void {
    this.#reader.skip(this.#reader.type);
    const { known } = this.#batch;
    const name =
      typeof series === 'string' ? '' : ` of ${known.names[known.series.measurements[series]!]}`;
    this.#batch.refuse(
      line,
      `a native histogram${name} cannot be stored: scrape it as a classic histogram`,
    );
  }

  /** `valueAt` is where the value's eight bytes are, or -1 for 0. */
  #add(series: number, line: number, valueAt: number, milliseconds: number): void {
    const { dataView } = this.#reader;
    const value = valueAt < 0 ? 0 : dataView.getFloat64(valueAt, true);
    const rows = this.#batch.rowsOf(series);
    const row = rows.add(series, line);
    const seconds = Math.floor(milliseconds / 1000);
    rows.seconds[row] = seconds;
    rows.nanoseconds[row] = (milliseconds - seconds * 1000) * 1e6;
    const first = rows.fields[0]; // usually the only one
    if (value === value && first?.name === VALUE && first.kind === 'float') {
      first.setNumber(row, value);
      return;
    }
    let reason = setField(rows, row, VALUE, value === value ? value : null);
    if (value !== value && dataView.getBigUint64(valueAt, true) !== STALE_MARKER)
      reason ??= setField(rows, row, IS_NAN, true);
    if (reason === undefined) return;
    rows.removeLast();
    this.#batch.refuse(line, reason);
  }
}

/**
 * Builds a series key from the `Label` messages in `[from, to)`. Labels with empty values are
 * ignored.
 */
export function readLabels(bytes: Uint8Array, from: number, to: number): SeriesKey | string {
  const reader = new PbfReader(bytes);
  reader.pos = from;
  let measurement: string | undefined;
  let repeated: string | undefined;
  let count = 0;
  let isAscending = true;
  for (let field = reader.nextField(to); field !== 0; field = reader.nextField(to)) {
    if (field !== 1) {
      reader.skip(reader.type);
      continue;
    }
    const label = readLabel(reader, endOfField(reader, to));
    if (label === undefined) return 'a label is not valid UTF-8';
    if (label[1] === '') continue;
    if (label[0] === NAME) {
      if (measurement !== undefined) repeated = NAME;
      measurement ??= label[1];
      continue;
    }
    isAscending &&= count === 0 || labels[count - 1]![0] < label[0];
    labels[count++] = label;
  }
  if (measurement === undefined) return `a series without the label ${NAME}`;
  const tags = labels.slice(0, count);
  if (!isAscending) {
    tags.sort(([a], [b]) => (a < b ? -1 : 1));
    repeated ??= tags.find(([name], i) => i > 0 && name === tags[i - 1]![0])?.[0];
  }
  if (repeated !== undefined) return `a series of ${measurement} has the label "${repeated}" twice`;
  return metricKey(measurement, tags);
}

function readLabel(reader: PbfReader, end: number): Label | undefined {
  const { buf, pos } = reader;
  const recent = recentLabels.find(buf, pos, end);
  if (recent !== undefined) {
    reader.pos = end;
    return recent;
  }
  const label = decodeLabel(reader, end);
  if (label !== undefined && reader.pos === end) recentLabels.add(buf, pos, end, label);
  return label;
}

function decodeLabel(reader: PbfReader, end: number): Label | undefined {
  const label: [string, string] = ['', ''];
  for (let part = reader.nextField(end); part !== 0; part = reader.nextField(end)) {
    if (part > 2) {
      reader.skip(reader.type);
      continue;
    }
    const textEnd = endOfField(reader, end);
    const text = Buffer.from(
      reader.buf.buffer,
      reader.buf.byteOffset + reader.pos,
      textEnd - reader.pos,
    );
    if (!isUtf8(text)) return undefined;
    label[part - 1] = text.toString();
    reader.pos = textEnd;
  }
  return label;
}
