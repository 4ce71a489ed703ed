/**
 * The request of remote write 1.0:
 *
 *   WriteRequest { 1: repeated TimeSeries }
 *   TimeSeries { 1: repeated Label, 2: repeated Sample,
 *                3: repeated Exemplar, 4: repeated Histogram }
 *
 * Series are cached by the bytes of their labels, so a known series needs no string decoding. Pure.
 */
import type { PointBatch } from '@tdnode/coordinator';
import { PbfReader } from 'pbf';
import { BadRequestError } from '../failure.ts';
import {
  SAMPLE_TAG,
  SampleReader,
  endOfField,
  readLabels,
  requireEnd,
  type Unstored,
} from './samples.ts';

/** Reads a decompressed body into `batch`; throws if it is malformed. */
export function readWriteRequest(bytes: Uint8Array, batch: PointBatch): Unstored {
  const reader = new PbfReader(bytes);
  const samples = new SampleReader(reader, batch);
  const unstored = { exemplars: 0 };
  const { part } = batch;
  let { line } = part.start;
  reader.pos = part.start.offset;
  while (reader.pos < bytes.length) {
    if (part.endsAt(reader.pos, line)) return unstored;
    const field = reader.nextField();
    if (field === 0) break;
    if (field === 4 || field === 5)
      throw new BadRequestError(
        'the body is of remote write 2.0: set Content-Type to application/x-protobuf;proto=io.prometheus.write.v2.Request',
      );
    if (field === 1)
      unstored.exemplars += readSeries(
        reader,
        endOfField(reader, bytes.length),
        ++line,
        batch,
        samples,
      );
    else reader.skip(reader.type);
  }
  requireEnd(reader);
  return unstored;
}

/** Returns the number of exemplars. */
function readSeries(
  reader: PbfReader,
  end: number,
  line: number,
  batch: PointBatch,
  samples: SampleReader,
): number {
  const bytes = reader.buf;
  const from = reader.pos;
  let series: number | string | undefined;
  let exemplars = 0;
  let to = batch.series.matchPredicted(bytes, from);
  // The prediction is right only if a sample follows its labels; otherwise this series has more.
  if (
    to > 0 &&
    to < end &&
    bytes[to] === SAMPLE_TAG &&
    batch.series.uids[batch.series.last] !== 0
  ) {
    series = batch.series.last;
    reader.pos = to;
  } else to = from;
  while (reader.pos < end) {
    if (typeof series === 'number' && samples.readPlain(series, line, end)) continue;
    const field = reader.nextField(end);
    if (field === 2 || field === 4) {
      series ??= batch.seriesOf(bytes, from, to, readLabels);
      if (field === 2) samples.read(series, line, end);
      else samples.refuseHistogram(series, line);
      continue;
    }
    if (field === 1 && series !== undefined)
      throw new BadRequestError(`series ${line} has a label after a sample`);
    reader.skip(reader.type);
    if (field === 1) to = reader.pos;
    if (field === 3) exemplars++;
  }
  if (reader.pos > end) throw new BadRequestError(`series ${line} is truncated`);
  return exemplars;
}
