/**
 * Decodes OTLP's `ExportMetricsServiceRequest` from protobuf into the shape of its JSON form, so
 * that one reader serves both. The tables below list the fields of opentelemetry/proto/metrics/v1
 * that are stored or counted; all others are skipped. Pure.
 */
import { isUtf8 } from 'node:buffer';
import { PbfReader } from 'pbf';
import { BadRequestError } from '../failure.ts';

type Scalar = 'string' | 'bytes' | 'double' | 'fixed64' | 'sfixed64' | 'int64' | 'uint32' | 'bool';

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
const exponentialPoint: Message = {
  1: ['attributes', [keyValue]],
  3: ['timeUnixNano', 'fixed64'],
  4: ['count', 'fixed64'],
  5: ['sum', 'double'],
  10: ['flags', 'uint32'],
  11: ['exemplars', [counted]],
  12: ['min', 'double'],
  13: ['max', 'double'],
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

/** Decodes a request body. Throws BadRequestError. */
export function decodeRequest(bytes: Uint8Array): unknown {
  try {
    return readMessage(new PbfReader(bytes), request, bytes.length, 0);
  } catch (error) {
    if (error instanceof BadRequestError) throw error;
    throw new BadRequestError('the body is not a valid ExportMetricsServiceRequest', {
      cause: error,
    });
  }
}

function readMessage(
  reader: PbfReader,
  message: Message,
  end: number,
  depth: number,
): Record<string, unknown> {
  if (depth > MAX_DEPTH)
    throw new BadRequestError(`messages are nested more than ${MAX_DEPTH} deep`);
  if (end > reader.buf.length) throw new BadRequestError('a message is truncated');
  const value: Record<string, unknown> = {};
  for (let number = reader.nextField(end); number !== 0; number = reader.nextField(end)) {
    const field = message[number];
    if (field === undefined) {
      reader.skip(reader.type);
      continue;
    }
    const [name, type] = field;
    if (typeof type === 'string') readScalar(reader, name, type, value);
    else {
      const inner = readMessage(
        reader,
        Array.isArray(type) ? type[0] : type,
        reader.readVarint() + reader.pos,
        depth + 1,
      );
      if (!Array.isArray(type)) value[name] = inner;
      else if (value[name] === undefined) value[name] = [inner];
      else (value[name] as unknown[]).push(inner);
    }
  }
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
  const end = reader.type === LENGTH_DELIMITED ? reader.readVarint() + reader.pos : reader.pos + 8;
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
