/**
 * Decodes OTLP's `ExportMetricsServiceRequest` from protobuf into the shape of its JSON form, so
 * that one reader serves both. The tables below list the fields of opentelemetry/proto/metrics/v1
 * that are stored or counted; all others are skipped. A message's objects take ten times its bytes, so
 * lists of messages are decoded only while they are iterated. Pure.
 */
import { isUtf8 } from 'node:buffer';
import { PbfReader } from 'pbf';
import { BadRequestError } from '../failure.ts';

type Scalar =
  | 'string'
  | 'bytes'
  | 'double'
  | 'fixed64'
  | 'sfixed64'
  | 'int64'
  | 'uint64'
  | 'sint32'
  | 'uint32'
  | 'bool';

/** A field's JSON name and type; `[…]` means repeated. */
type Field = readonly [name: string, type: Scalar | Message | readonly [Message]];
interface Message {
  readonly [number: number]: Field;
}

const anyValue: Record<number, Field> = {
  1: ['stringValue', 'string'],
  2: ['boolValue', 'bool'],
  3: ['intValue', 'int64'],
  4: ['doubleValue', 'double'],
  7: ['bytesValue', 'bytes'],
};
const keyValue: Message = { 1: ['key', 'string'], 2: ['value', anyValue] };
anyValue[5] = ['arrayValue', { 1: ['values', [anyValue]] }];
anyValue[6] = ['kvlistValue', { 1: ['values', [keyValue]] }];
/** A message of which only the presence matters. */
const counted: Message = {};
const numberPoint: Message = {
  3: ['timeUnixNano', 'fixed64'],
  4: ['asDouble', 'double'],
  5: ['exemplars', [counted]],
  6: ['asInt', 'sfixed64'],
  7: ['attributes', [keyValue]],
  8: ['flags', 'uint32'],
};
const histogramPoint: Message = {
  3: ['timeUnixNano', 'fixed64'],
  4: ['count', 'fixed64'],
  5: ['sum', 'double'],
  6: ['bucketCounts', 'fixed64'],
  7: ['explicitBounds', 'double'],
  8: ['exemplars', [counted]],
  9: ['attributes', [keyValue]],
  10: ['flags', 'uint32'],
  11: ['min', 'double'],
  12: ['max', 'double'],
};
const buckets: Message = { 1: ['offset', 'sint32'], 2: ['bucketCounts', 'uint64'] };
const exponentialPoint: Message = {
  1: ['attributes', [keyValue]],
  3: ['timeUnixNano', 'fixed64'],
  4: ['count', 'fixed64'],
  5: ['sum', 'double'],
  6: ['scale', 'sint32'],
  7: ['zeroCount', 'fixed64'],
  8: ['positive', buckets],
  9: ['negative', buckets],
  10: ['flags', 'uint32'],
  11: ['exemplars', [counted]],
  12: ['min', 'double'],
  13: ['max', 'double'],
  14: ['zeroThreshold', 'double'],
};
const quantile: Message = { 1: ['quantile', 'double'], 2: ['value', 'double'] };
const summaryPoint: Message = {
  3: ['timeUnixNano', 'fixed64'],
  4: ['count', 'fixed64'],
  5: ['sum', 'double'],
  6: ['quantileValues', [quantile]],
  7: ['attributes', [keyValue]],
  8: ['flags', 'uint32'],
};
const pointsOf = (point: Message): Message => ({ 1: ['dataPoints', [point]] });
const metric: Message = {
  1: ['name', 'string'],
  5: ['gauge', pointsOf(numberPoint)],
  7: ['sum', pointsOf(numberPoint)],
  9: ['histogram', pointsOf(histogramPoint)],
  10: ['exponentialHistogram', pointsOf(exponentialPoint)],
  11: ['summary', pointsOf(summaryPoint)],
};
const scope: Message = {
  1: ['name', 'string'],
  2: ['version', 'string'],
  3: ['attributes', [keyValue]],
};
const scopeMetrics: Message = { 1: ['scope', scope], 2: ['metrics', [metric]] };
const resource: Message = { 1: ['attributes', [keyValue]] };
const resourceMetrics: Message = { 1: ['resource', resource], 2: ['scopeMetrics', [scopeMetrics]] };
const request: Message = { 1: ['resourceMetrics', [resourceMetrics]] };

/** Repeated scalar fields, which may be packed. */
const packed: ReadonlySet<string> = new Set(['bucketCounts', 'explicitBounds']);
const LENGTH_DELIMITED = 2;
/** Maximum nesting of messages; attribute values are recursive. */
const MAX_DEPTH = 100;

/** Decodes a request body, which must stay valid. It throws BadRequestError, and so do its lists. */
export function decodeRequest(bytes: Uint8Array): unknown {
  try {
    return readMessage(new PbfReader(bytes), request, bytes.length, 0);
  } catch (error) {
    throw asBadRequest(error);
  }
}

/** The messages of a repeated field. It takes the same memory however many there are. */
export class RepeatedMessages implements Iterable<Record<string, unknown>> {
  length = 0;
  /** Shared by all lists of a request. */
  readonly #reader: PbfReader;
  readonly #number: number;
  readonly #message: Message;
  readonly #depth: number;
  /** From the length of the first message to the end of the last. Other fields may lie between. */
  readonly #start: number;
  #end = 0;

  /** The reader is at the first message of the field with this number. */
  constructor(reader: PbfReader, number: number, message: Message, depth: number) {
    this.#reader = reader;
    this.#number = number;
    this.#message = message;
    this.#depth = depth;
    this.#start = reader.pos;
  }

  /** Counts the message that the reader is at, and moves past it. */
  skipNext(): void {
    this.length++;
    this.#end = endOfMessage(this.#reader);
    this.#reader.pos = this.#end;
  }

  *[Symbol.iterator](): Iterator<Record<string, unknown>> {
    const reader = this.#reader;
    try {
      reader.pos = this.#start;
      do {
        const end = endOfMessage(reader);
        yield readMessage(reader, this.#message, end, this.#depth);
        // The caller may have moved the shared reader, by iterating the lists inside this message.
        reader.pos = end;
      } while (this.#seekNext());
    } catch (error) {
      throw asBadRequest(error);
    }
  }

  #seekNext(): boolean {
    const reader = this.#reader;
    for (
      let number = reader.nextField(this.#end);
      number !== 0;
      number = reader.nextField(this.#end)
    ) {
      if (number === this.#number) return true;
      reader.skip(reader.type);
    }
    return false;
  }
}

function endOfMessage(reader: PbfReader): number {
  const end = reader.readVarint() + reader.pos;
  if (end > reader.buf.length) throw new BadRequestError('a message is truncated');
  return end;
}

function asBadRequest(cause: unknown): BadRequestError {
  if (cause instanceof BadRequestError) return cause;
  return new BadRequestError('the body is not a valid ExportMetricsServiceRequest', { cause });
}

function readMessage(
  reader: PbfReader,
  message: Message,
  end: number,
  depth: number,
): Record<string, unknown> {
  if (depth > MAX_DEPTH)
    throw new BadRequestError(`messages are nested more than ${MAX_DEPTH} deep`);
  const value: Record<string, unknown> = {};
  for (let number = reader.nextField(end); number !== 0; number = reader.nextField(end)) {
    const field = message[number];
    if (field === undefined) {
      reader.skip(reader.type);
      continue;
    }
    const [name, type] = field;
    if (typeof type === 'string') {
      readScalar(reader, name, type, value);
    } else if (Array.isArray(type)) {
      const list = (value[name] ??= new RepeatedMessages(reader, number, type[0], depth + 1));
      (list as RepeatedMessages).skipNext();
    } else {
      value[name] = readMessage(reader, type as Message, endOfMessage(reader), depth + 1);
    }
  }
  // Otherwise messages could overlap, and the same bytes would be decoded again and again.
  if (reader.pos > end) throw new BadRequestError('a message is truncated');
  return value;
}

function readScalar(
  reader: PbfReader,
  name: string,
  type: Scalar,
  into: Record<string, unknown>,
): void {
  if (!packed.has(name)) {
    into[name] = scalar(reader, type);
    return;
  }
  const list = (into[name] ??= []) as unknown[];
  if (reader.type !== LENGTH_DELIMITED) {
    list.push(scalar(reader, type));
    return;
  }
  const end = reader.readVarint() + reader.pos;
  if (end > reader.buf.length) throw new BadRequestError('a list is truncated');
  while (reader.pos < end) list.push(scalar(reader, type));
}

/** As in JSON, 64-bit integers are decimal strings and bytes are base64. */
function scalar(reader: PbfReader, type: Scalar): string | number | boolean {
  switch (type) {
    case 'string':
      return textOf(reader.readBytes());
    case 'bytes':
      return Buffer.from(reader.readBytes()).toString('base64');
    case 'double':
      return reader.readDouble();
    case 'fixed64':
      return String(reader.dataView.getBigUint64((reader.pos += 8) - 8, true));
    case 'sfixed64':
      return String(reader.dataView.getBigInt64((reader.pos += 8) - 8, true));
    case 'int64':
      return String(readInt64(reader));
    case 'uint64':
      return String(BigInt.asUintN(64, readInt64(reader)));
    case 'sint32':
      return reader.readSVarint();
    case 'uint32':
      return reader.readVarint();
    case 'bool':
      return reader.readBoolean();
  }
}

/**
 * Marks invalid UTF-8 with a lone surrogate, so that only the points that would store the string
 * are refused.
 */
function textOf(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
  return isUtf8(bytes) ? text : `${text}\udcff`;
}

function readInt64(reader: PbfReader): bigint {
  const start = reader.pos;
  reader.readVarint();
  let value = 0n;
  for (let at = reader.pos - 1; at >= start; at--)
    value = (value << 7n) | BigInt(reader.buf[at]! & 0x7f);
  return BigInt.asIntN(64, value);
}
