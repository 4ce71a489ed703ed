/** `copy … to stdout`: a query's result, with the values encoded as in any other result. */
import { SqlType, assert, timeZone, type StopSignal } from '@tdnode/common';
import type {
  CopyOut,
  CopyPayloads,
  Outcome,
  Rows,
  StatementHost,
} from '../statements/statement.ts';
import { ValueEncoder, requireIntervalStyle } from '../types/value-encoder.ts';
import { NanosecondEncoder } from './nanosecond-encoder.ts';
import type { CopyTo } from './parse-copy.ts';
import { RecordWriter } from './record-writer.ts';

/** The bytes that are collected before they are sent. */
const SEND_BYTES = 64 * 1024;

/** Encodes the outcome of the query. Throws TaosError. */
export async function copyTo(
  copy: CopyTo,
  outcome: Outcome,
  host: StatementHost,
  signal: StopSignal,
): Promise<CopyOut> {
  assert(outcome.kind === 'rows', 'a select returns rows');
  const { columns, precision, batches } = outcome.result;
  try {
    const format = copy.format.name === 'binary' ? 'binary' : 'text';
    const zone = timeZone(host.context(signal).timezone!);
    for (const column of columns)
      requireIntervalStyle(column, format, host.settings().get('intervalstyle')!);
    const encoders = columns.map((column) =>
      column.type === SqlType.TIMESTAMP &&
      column.logical === undefined &&
      (column.precision ?? precision) === 'ns'
        ? new NanosecondEncoder(column, zone, format)
        : new ValueEncoder(column, precision, zone, format),
    );
    const writer = new RecordWriter(
      copy.format,
      columns.map(({ name }) => name),
    );
    const payloads = encode(batches, encoders, writer, host);
    return { kind: 'copyOut', columnCount: columns.length, format, payloads };
  } catch (error) {
    for await (const _ of batches) break; // ends the query
    throw error;
  }
}

async function* encode(
  batches: Rows['batches'],
  encoders: readonly ValueEncoder[],
  writer: RecordWriter,
  { account }: StatementHost,
): AsyncGenerator<CopyPayloads> {
  using memory = account.claim();
  let value = Buffer.alloc(0);
  for await (const { columns, rows } of batches) {
    const bound = Math.max(
      value.length,
      ...encoders.map((encoder, i) => encoder.bind(columns[i]!, rows)),
    );
    memory.set(Math.max(memory.bytes, bound));
    if (bound > value.length) value = Buffer.alloc(bound);
    for (let row = 0; row < rows; row++) {
      for (let i = 0; i < encoders.length; i++)
        writer.field(i, value, encoders[i]!.put(value, 0, row));
      if (writer.length < SEND_BYTES) continue;
      memory.set(Math.max(memory.bytes, bound + 2 * writer.length));
      yield writer.take();
    }
  }
  writer.end();
  yield writer.take();
}
