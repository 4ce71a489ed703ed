/**
 * The request of remote write 2.0, in which labels refer to a table of strings:
 *
 *   Request { 4: repeated string symbols, 5: repeated TimeSeries }
 *   TimeSeries { 1: repeated uint32 labels_refs, 2: repeated Sample,
 *                3: repeated Histogram, 4: repeated Exemplar }
 *
 * Labels are re-encoded as in version 1.0, so that both versions share the series cache. Pure.
 */
import { SERIES_KEY_MAX, type PointBatch } from '@tdnode/coordinator';
import { PbfReader, PbfWriter } from 'pbf';
import { BadRequestError } from '../failure.ts';
import { keyBudgetOf } from '../key-budget.ts';
import {
  LENGTH_DELIMITED,
  SampleReader,
  endOfField,
  readLabels,
  requireEnd,
  type Unstored,
} from './samples.ts';

/** Bytes that a symbol takes while the request is read. */
const SYMBOL_BYTES = 128;

/** Reads a decompressed body into `batch`; throws if it is malformed. */
export function readWriteRequest2(bytes: Uint8Array, batch: PointBatch): Unstored {
  const symbols = symbolsOf(bytes, batch);
  const reader = new PbfReader(bytes);
  const samples = new SampleReader(reader, batch);
  const labels = new PbfWriter();
  const countKey = keyBudgetOf(bytes.length);
  const unstored = { exemplars: 0 };
  const { part } = batch;
  let { line } = part.start;
  reader.pos = part.start.offset;
  while (reader.pos < bytes.length) {
    const offset = reader.pos;
    const field = reader.nextField();
    if (field === 0) break;
    if (field !== 5) {
      reader.skip(reader.type);
      continue;
    }
    if (part.endsAt(offset, line)) break;
    const end = endOfField(reader, bytes.length);
    const start = reader.pos;
    const series =
      writeLabels(referencesOf(reader, end), symbols, labels) ??
      batch.seriesOf(labels.buf, 0, labels.pos, readLabels);
    countKey(labels.pos);
    reader.pos = start;
    unstored.exemplars += readSamples(reader, end, series, ++line, samples);
  }
  return unstored;
}

function symbolsOf(bytes: Uint8Array, batch: PointBatch): Uint8Array[] {
  const reader = new PbfReader(bytes);
  const symbols: Uint8Array[] = [];
  for (let field = reader.nextField(); field !== 0; field = reader.nextField()) {
    if (field === 1)
      throw new BadRequestError('the body is of remote write 1.0, but Content-Type names 2.0');
    if (field !== 4) {
      reader.skip(reader.type);
      continue;
    }
    batch.memory.takeForWrite(SYMBOL_BYTES);
    const end = endOfField(reader, bytes.length);
    symbols.push(bytes.subarray(reader.pos, end));
    reader.pos = end;
  }
  requireEnd(reader);
  return symbols;
}

/** The label references of a series, packed or not. */
function referencesOf(reader: PbfReader, end: number): number[] {
  const references: number[] = [];
  for (let field = reader.nextField(end); field !== 0; field = reader.nextField(end)) {
    if (field !== 1) reader.skip(reader.type);
    else if (reader.type !== LENGTH_DELIMITED) references.push(reader.readVarint());
    else
      for (const last = endOfField(reader, end); reader.pos < last;)
        references.push(reader.readVarint());
    if (references.length > SERIES_KEY_MAX)
      throw new BadRequestError('a series has too many labels');
  }
  if (reader.pos > end) throw new BadRequestError('a series is truncated');
  return references;
}

/** Writes the labels to the start of `into`; returns the reason if that is impossible. */
function writeLabels(
  references: readonly number[],
  symbols: readonly Uint8Array[],
  into: PbfWriter,
): string | undefined {
  into.pos = 0;
  if (references.length % 2 !== 0) return 'a series has an odd number of label references';
  for (let i = 0; i < references.length; i += 2) {
    const name = symbols[references[i]!];
    const value = symbols[references[i + 1]!];
    if (name === undefined || value === undefined)
      return `a label refers beyond the ${symbols.length} symbols`;
    if (into.pos + name.length + value.length > SERIES_KEY_MAX)
      return `a series key is limited to ${SERIES_KEY_MAX} bytes`;
    into.writeMessage(1, writeLabel, [name, value] as const);
  }
  return undefined;
}

function writeLabel([name, value]: readonly [Uint8Array, Uint8Array], into: PbfWriter): void {
  into.writeBytesField(1, name);
  into.writeBytesField(2, value);
}

/** Returns the number of exemplars. */
function readSamples(
  reader: PbfReader,
  end: number,
  series: number | string,
  line: number,
  samples: SampleReader,
): number {
  let exemplars = 0;
  while (reader.pos < end) {
    if (typeof series === 'number' && samples.readPlain(series, line, end)) continue;
    const field = reader.nextField(end);
    if (field === 2) samples.read(series, line, end);
    else if (field === 3) samples.refuseHistogram(series, line);
    else reader.skip(reader.type);
    if (field === 4) exemplars++;
  }
  return exemplars;
}
