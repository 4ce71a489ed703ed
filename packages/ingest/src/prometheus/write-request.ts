/**
 * `WriteRequest` of Prometheus' remote write 1.0, from protobuf to columns:
 *
 *   WriteRequest { 1: repeated TimeSeries }   TimeSeries { 1: repeated Label, 2: repeated Sample }
 *   Label { 1: string name, 2: string value }   Sample { 1: double value, 2: int64 milliseconds }
 *
 * A metric is a stable with one column `value` and one tag a label. A series is remembered by the bytes of its labels, so
 * that a known one costs no text. Unknown fields are passed over. Pure.
 */
import { PbfReader } from 'pbf';
import { BadRequestError } from '../door/failure.ts';
import type { PointBatch } from '../points/point-batch.ts';
import type { SeriesKey } from '../points/series-key.ts';

/** The label that names the metric. */
export const NAME = '__name__';
/** The column of all samples. */
export const VALUE = 'value';

const LENGTH_DELIMITED = 2;

/** Reads an unpacked body into `batch`; throws BadRequestError. */
export function readWriteRequest(bytes: Uint8Array, batch: PointBatch): void {
  const reader = new PbfReader(bytes);
  let number = 0;
  try {
    for (let field = reader.nextField(); field !== 0; field = reader.nextField()) {
      if (field !== 1 || reader.type !== LENGTH_DELIMITED) {
        reader.skip(reader.type);
        continue;
      }
      const end = reader.readVarint() + reader.pos;
      if (end > bytes.length) throw new BadRequestError('a series is truncated');
      readSeries(reader, end, ++number, batch);
    }
  } catch (error) {
    if (error instanceof BadRequestError) throw error;
    throw new BadRequestError('the body is not a valid WriteRequest', { cause: error });
  }
}

function readSeries(reader: PbfReader, end: number, number: number, batch: PointBatch): void {
  const bytes = reader.buf;
  const from = reader.pos;
  let series: number | string = -1;
  let to = batch.series.follow(bytes, from);
  // Where the labels of a known series are not the first of more: behind them come samples.
  if (to > 0 && to < end && bytes[to] === SAMPLE && batch.series.uids[batch.series.last] !== 0) {
    series = batch.series.last;
    reader.pos = to;
  } else to = from;
  while (reader.pos < end) {
    if (typeof series === 'number' && series >= 0) {
      const next = readPlainSample(reader, end);
      if (next > 0) {
        addSample(batch, series, number, sample.value, sample.time);
        reader.pos = next;
        continue;
      }
    }
    const field = reader.nextField(end);
    if (field !== 2) {
      reader.skip(reader.type);
      if (field === 1) to = reader.pos;
      continue;
    }
    if (series === -1) series = batch.seriesOf(bytes, from, to, readLabels);
    readSample(reader, end);
    if (typeof series === 'number') addSample(batch, series, number, sample.value, sample.time);
  }
  if (typeof series === 'string') batch.refuse(number, series);
}

/** The sample that was read last. */
const sample = { value: 0, time: 0 };

function readSample(reader: PbfReader, end: number): void {
  const sampleEnd = reader.readVarint() + reader.pos;
  if (sampleEnd > end) throw new BadRequestError('a sample is truncated');
  sample.value = 0;
  sample.time = 0;
  for (let part = reader.nextField(sampleEnd); part !== 0; part = reader.nextField(sampleEnd)) {
    if (part === 1) sample.value = reader.readDouble();
    else if (part === 2) sample.time = reader.readVarint(true);
    else reader.skip(reader.type);
  }
}

/** The first bytes of a sample, of its value and of its time. */
const SAMPLE = 0x12;
const VALUE_FIRST = 0x09;
const TIME_SECOND = 0x10;
/** Bytes of a sample as everybody writes it: a value, and a time between 1971 and 2109, which takes six bytes. */
const PLAIN_BYTES = 1 + 8 + 1 + 6;

/** A sample in the form that nearly all have; the position behind it, or -1. */
function readPlainSample({ buf, pos, dataView }: PbfReader, end: number): number {
  const next = pos + 2 + PLAIN_BYTES;
  if (next > end || buf[pos] !== SAMPLE || buf[pos + 1] !== PLAIN_BYTES) return -1;
  if (buf[pos + 2] !== VALUE_FIRST || buf[pos + 11] !== TIME_SECOND) return -1;
  const low = dataView.getUint32(pos + 12, true);
  const high = dataView.getUint16(pos + 16, true);
  if ((low & 0x80808080) >>> 0 !== 0x80808080 || (high & 0x8080) !== 0x80) return -1;
  const lower =
    (low & 0x7f) | ((low >>> 1) & 0x3f80) | ((low >>> 2) & 0x1fc000) | ((low >>> 3) & 0xfe00000);
  const upper = (high & 0x7f) | ((high >>> 1) & 0x3f80);
  sample.value = dataView.getFloat64(pos + 3, true);
  sample.time = upper * 2 ** 28 + lower;
  return next;
}

/** A value that is not a number marks the end of a series: it is stored as NULL. */
function addSample(
  batch: PointBatch,
  series: number,
  number: number,
  value: number,
  milliseconds: number,
): void {
  const rows = batch.rowsOf(series);
  const row = rows.add(series, number);
  const [first] = rows.fields; // mostly the only one
  (first?.name === VALUE ? first : rows.named(VALUE, 'float')).setNumber(row, value);
  const seconds = Math.floor(milliseconds / 1000);
  rows.seconds[row] = seconds;
  rows.nanoseconds[row] = (milliseconds - seconds * 1000) * 1e6;
}

/** The name and labels of a series, from the bytes of its labels. */
function readLabels(bytes: Uint8Array, from: number, to: number): SeriesKey | string {
  const reader = new PbfReader(bytes);
  reader.pos = from;
  const tags: [string, string][] = [];
  let measurement = '';
  for (let field = reader.nextField(to); field !== 0; field = reader.nextField(to)) {
    if (field !== 1) {
      reader.skip(reader.type);
      continue;
    }
    const end = reader.readVarint() + reader.pos;
    let name = '';
    let value = '';
    for (let part = reader.nextField(end); part !== 0; part = reader.nextField(end)) {
      if (part === 1) name = reader.readString();
      else if (part === 2) value = reader.readString();
      else reader.skip(reader.type);
    }
    if (name === NAME) measurement = value;
    else if (value !== '') tags.push([name, value]);
  }
  if (measurement === '') return `a series without the label ${NAME}`;
  return { measurement, tags: tags.sort(([a], [b]) => (a < b ? -1 : 1)) };
}
