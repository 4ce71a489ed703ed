/**
 * `ExportMetricsServiceRequest` of OpenTelemetry's protocol, from protobuf to the shape that its JSON form has, so that one reader
 * serves both. The tables below are the fields of opentelemetry/proto/metrics/v1 that are stored; all others are passed over. Pure.
 */
import { PbfReader } from 'pbf';
import { BadRequestError } from '../door/failure.ts';

type Scalar = 'string' | 'double' | 'fixed64' | 'sfixed64' | 'int64' | 'bool';

/** A field: its name in JSON, and what it holds; `[…]`: any number of them. */
type Field = readonly [name: string, type: Scalar | Message | readonly [Message]];
interface Message {
  readonly [number: number]: Field;
}

const anyValue: Message = {
  1: ['stringValue', 'string'],
  2: ['boolValue', 'bool'],
  3: ['intValue', 'int64'],
  4: ['doubleValue', 'double'],
};
const keyValue: Message = { 1: ['key', 'string'], 2: ['value', anyValue] };
const numberPoint: Message = {
  3: ['timeUnixNano', 'fixed64'],
  4: ['asDouble', 'double'],
  6: ['asInt', 'sfixed64'],
  7: ['attributes', [keyValue]],
};
const histogramPoint: Message = {
  3: ['timeUnixNano', 'fixed64'],
  4: ['count', 'fixed64'],
  5: ['sum', 'double'],
  6: ['bucketCounts', 'fixed64'],
  7: ['explicitBounds', 'double'],
  9: ['attributes', [keyValue]],
};
const exponentialPoint: Message = {
  1: ['attributes', [keyValue]],
  3: ['timeUnixNano', 'fixed64'],
  4: ['count', 'fixed64'],
  5: ['sum', 'double'],
};
const quantile: Message = { 1: ['quantile', 'double'], 2: ['value', 'double'] };
const summaryPoint: Message = {
  3: ['timeUnixNano', 'fixed64'],
  4: ['count', 'fixed64'],
  5: ['sum', 'double'],
  6: ['quantileValues', [quantile]],
  7: ['attributes', [keyValue]],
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
const scopeMetrics: Message = { 2: ['metrics', [metric]] };
const resource: Message = { 1: ['attributes', [keyValue]] };
const resourceMetrics: Message = { 1: ['resource', resource], 2: ['scopeMetrics', [scopeMetrics]] };
const request: Message = { 1: ['resourceMetrics', [resourceMetrics]] };

/** Fields that come many at once, packed. */
const packed: ReadonlySet<string> = new Set(['bucketCounts', 'explicitBounds']);
const LENGTH_DELIMITED = 2;

/** Reads a body; throws BadRequestError. */
export function decodeRequest(bytes: Uint8Array): unknown {
  try {
    return readMessage(new PbfReader(bytes), request, bytes.length);
  } catch (error) {
    if (error instanceof BadRequestError) throw error;
    throw new BadRequestError('the body is not a valid ExportMetricsServiceRequest', {
      cause: error,
    });
  }
}

function readMessage(reader: PbfReader, message: Message, end: number): Record<string, unknown> {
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

function scalar(reader: PbfReader, type: Scalar): string | number | boolean {
  switch (type) {
    case 'string':
      return reader.readString();
    case 'double':
      return reader.readDouble();
    case 'fixed64':
      return reader.readFixed64();
    case 'sfixed64':
      return reader.readSFixed64();
    case 'int64':
      return reader.readVarint(true);
    case 'bool':
      return reader.readBoolean();
  }
}
