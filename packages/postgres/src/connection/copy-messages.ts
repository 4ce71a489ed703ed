/** The COPY sub-protocol. Both directions resolve with the row count. */
import type { Account, StopSignal } from '@tdnode/common';
import type { CopyIn, CopyOut, CopyShape } from '../statements/statement.ts';
import { putInt32 } from '../types/integers.ts';
import { PostgresError, SqlState, protocolViolation } from '../wire/errors.ts';
import type { MessageWriter } from '../wire/message-writer.ts';
import type { Channel } from './channel.ts';

const COPY_DATA = 100;
const HEADER_BYTES = 5;

/** If it rejects, the caller must abort `signal`, which ends a read that may still wait. */
export async function receiveCopy(
  copy: CopyIn,
  channel: Channel,
  signal: StopSignal,
): Promise<number> {
  writeResponse(channel.out, 'G', copy);
  await channel.flush();
  // Read at once, so that a Sync that came with the Execute is ignored even if `consume` fails early.
  let data = await nextData(channel, signal);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (; data !== undefined; data = await nextData(channel, signal)) yield data;
  }
  const rows = await copy.consume(chunks());
  while (data !== undefined) data = await nextData(channel, signal);
  return rows;
}

/** Sends each payload as a message, since clients take a message for a row. */
export async function sendCopy(
  copy: CopyOut,
  channel: Channel,
  signal: StopSignal,
  account: Account,
): Promise<number> {
  const writer = channel.out;
  writeResponse(writer, 'H', copy);
  let count = 0;
  for await (const { bytes, ends, rows } of copy.payloads) {
    signal.throwIfAborted();
    const size = ends[ends.length - 1] ?? 0;
    const out = writer.reserve(size + ends.length * HEADER_BYTES);
    // The payloads go to the end, and each then moves down behind its header.
    const base = writer.length + ends.length * HEADER_BYTES;
    out.set(bytes.subarray(0, size), base);
    for (let i = 0, from = 0; i < ends.length; from = ends[i++]!) {
      out[writer.length] = COPY_DATA;
      const at = putInt32(out, writer.length + 1, ends[i]! - from + 4);
      out.copyWithin(at, base + from, base + ends[i]!);
      writer.length = at + ends[i]! - from;
    }
    count += rows;
    if (channel.isFull) await channel.flush();
    if (account.isDue()) await account.pause();
  }
  writer.begin('c').end();
  return count;
}

function writeResponse(
  out: MessageWriter,
  type: 'G' | 'H',
  { columnCount, format }: CopyShape,
): void {
  const code = format === 'text' ? 0 : 1;
  out.begin(type).byte(code).int16(columnCount);
  for (let i = 0; i < columnCount; i++) out.int16(code);
  out.end();
}

/** Returns undefined for CopyDone. */
async function nextData(channel: Channel, signal: StopSignal): Promise<Uint8Array | undefined> {
  for (;;) {
    const { type, body } = await channel.wait(signal);
    signal.throwIfAborted();
    channel.take();
    if (type === 'd') return body.bytes();
    if (type === 'c') return undefined;
    if (type === 'f')
      throw new PostgresError(SqlState.queryCanceled, `COPY from stdin failed: ${body.string()}`);
    if (type !== 'H' && type !== 'S')
      channel.close(protocolViolation(`unexpected message "${type}" during COPY from stdin`));
  }
}
