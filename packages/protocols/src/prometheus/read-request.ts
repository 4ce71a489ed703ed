/**
 * `ReadRequest` and `ReadResponse` of Prometheus' remote read:
 *
 *   ReadRequest { 1: repeated Query }   Query { 1: int64 start ms, 2: int64 end ms, 3: repeated LabelMatcher }
 *   LabelMatcher { 1: type (0 =, 1 !=, 2 =~, 3 !~), 2: name, 3: value }
 *   ReadResponse { 1: repeated QueryResult }   QueryResult { 1: repeated TimeSeries }
 */
import { PbfReader, PbfWriter } from 'pbf';
import { BadRequestError } from '../failure.ts';
import { STALE_MARKER } from './samples.ts';

/** A condition on one label; regular expressions match the whole value. */
export interface Matcher {
  readonly operator: '=' | '!=' | '=~' | '!~';
  readonly name: string;
  readonly value: string;
}

/** One query of a `ReadRequest`. */
export interface ReadQuery {
  /** Unix time in ms; both bounds are inclusive. */
  readonly from: number;
  readonly to: number;
  readonly matchers: readonly Matcher[];
}

/** The samples of one series, in time order. */
export interface SampleSeries {
  readonly labels: readonly (readonly [name: string, value: string])[];
  readonly times: readonly number[];
  /** null is a staleness marker. */
  readonly values: readonly (number | null)[];
}

const operators = ['=', '!=', '=~', '!~'] as const;

/** Bytes of a decompressed request. Two bytes make a query, which takes far more as an object. */
const MAX_REQUEST_BYTES = 1024 * 1024;

/** Parses a decompressed body. Throws BadRequestError. */
export function readReadRequest(bytes: Uint8Array): ReadQuery[] {
  if (bytes.length > MAX_REQUEST_BYTES)
    throw new BadRequestError(`a ReadRequest is limited to ${MAX_REQUEST_BYTES} bytes`);
  try {
    const queries: ReadQuery[] = [];
    new PbfReader(bytes).readFields((tag, all, reader) => {
      if (tag === 1) all.push(reader.readMessage(readQuery, { from: 0, to: 0, matchers: [] }));
    }, queries);
    return queries;
  } catch (error) {
    throw new BadRequestError('the body is not a valid ReadRequest', { cause: error });
  }
}

interface OpenQuery {
  from: number;
  to: number;
  readonly matchers: Matcher[];
}

function readQuery(tag: number, query: OpenQuery, reader: PbfReader): void {
  if (tag === 1) query.from = reader.readVarint(true);
  else if (tag === 2) query.to = reader.readVarint(true);
  else if (tag === 3) {
    const matcher = reader.readMessage(readMatcher, { type: 0, name: '', value: '' });
    const operator = operators[matcher.type];
    if (operator === undefined)
      throw new BadRequestError(`there is no matcher of type ${matcher.type}`);
    query.matchers.push({ operator, name: matcher.name, value: matcher.value });
  }
}

function readMatcher(
  tag: number,
  matcher: { type: number; name: string; value: string },
  reader: PbfReader,
): void {
  if (tag === 1) matcher.type = reader.readVarint();
  else if (tag === 2) matcher.name = reader.readString();
  else if (tag === 3) matcher.value = reader.readString();
}

/** Encodes the response: the series of each query, in query order. */
export function writeReadResponse(results: readonly (readonly SampleSeries[])[]): Uint8Array {
  const response = new PbfWriter();
  for (const series of results) response.writeMessage(1, writeResult, series);
  return response.finish();
}

function writeResult(series: readonly SampleSeries[], writer: PbfWriter): void {
  for (const one of series) writer.writeMessage(1, writeSeries, one);
}

function writeSeries({ labels, times, values }: SampleSeries, writer: PbfWriter): void {
  for (const label of labels)
    writer.writeMessage(
      1,
      ([name, value], one) => {
        one.writeStringField(1, name);
        one.writeStringField(2, value);
      },
      label,
    );
  times.forEach((time, i) => {
    writer.writeMessage(
      2,
      (value, one) => {
        if (value === null) writeBits(one, STALE_MARKER);
        else if (Number.isNaN(value)) writeBits(one, NORMAL_NAN);
        else one.writeDoubleField(1, value);
        one.writeVarintField(2, time);
      },
      values[i]!,
    );
  });
}

/** The NaN that Prometheus itself uses as a value. */
const NORMAL_NAN = 0x7ff8000000000001n;

/** Writes the bits directly, since a JavaScript number may not preserve a NaN's payload. */
function writeBits(writer: PbfWriter, bits: bigint): void {
  writer.writeTag(1, 1);
  writer.realloc(8);
  writer.dataView.setBigUint64(writer.pos, bits, true);
  writer.pos += 8;
}
