/** The binary responses of the subscription protocol, little endian. Pure. */
import type { FeedMessage } from '@tdnode/coordinator';
import type { Failure } from '../messages.ts';
import { messageData } from './message-data.ts';

/** The header fields of every binary response. */
export interface ResponseHeader {
  /** Decimal digits. */
  readonly requestId: string;
  readonly messageId: number;
  readonly elapsedMs: number;
}

const FETCH_RAW = 3n;
const FETCH_RAW_DATA = 8n;
/** TDengine's type of a result with rows of a topic. */
const ROWS_TYPE = 2;

/** For `fetch_block`: `u64 timing, u64 request id, u64 message id`, the block. */
export function fetchBlockResponse(header: ResponseHeader, block: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(24 + block.length);
  writeShortHeader(bytes, header);
  bytes.set(block, 24);
  return bytes;
}

/** For `fetch_raw`: `u64 timing, u64 request id, u64 message id, u64 3, u32 length, u16 type`, the data. */
export function fetchRawResponse(header: ResponseHeader, message: FeedMessage): Uint8Array {
  const bytes = messageData(message, 38);
  const view = writeShortHeader(bytes, header);
  view.setBigUint64(24, FETCH_RAW, true);
  view.setUint32(32, bytes.length - 38, true);
  view.setUint16(36, ROWS_TYPE, true);
  return bytes;
}

/**
 * For `fetch_raw_data`: the header of `fetchRawDataFailure` with code 0 and no text,
 * `u16 type, u32 length`, the data.
 */
export function fetchRawDataResponse(header: ResponseHeader, message: FeedMessage): Uint8Array {
  const bytes = messageData(message, 56);
  const view = writeLongHeader(bytes, header, 0, new Uint8Array(0));
  view.setUint16(50, ROWS_TYPE, true);
  view.setUint32(52, bytes.length - 56, true);
  return bytes;
}

/** `u64 all ones, u64 8, u16 1, u64 timing, u64 request id, u32 code, u32 length, text, u64 message id`. */
export function fetchRawDataFailure(
  header: ResponseHeader,
  { code, message }: Failure,
): Uint8Array {
  const text = Buffer.from(message);
  const bytes = new Uint8Array(50 + text.length);
  writeLongHeader(bytes, header, code, text);
  return bytes;
}

function writeShortHeader(bytes: Uint8Array, header: ResponseHeader): DataView {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  view.setBigUint64(0, BigInt(Math.round(header.elapsedMs * 1e6)), true);
  view.setBigUint64(8, BigInt(header.requestId), true);
  view.setBigUint64(16, BigInt(header.messageId), true);
  return view;
}

function writeLongHeader(
  bytes: Uint8Array,
  header: ResponseHeader,
  code: number,
  text: Uint8Array,
): DataView {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  bytes.fill(0xff, 0, 8);
  view.setBigUint64(8, FETCH_RAW_DATA, true);
  view.setUint16(16, 1, true);
  view.setBigUint64(18, BigInt(Math.round(header.elapsedMs * 1e6)), true);
  view.setBigUint64(26, BigInt(header.requestId), true);
  view.setUint32(34, code, true);
  view.setUint32(38, text.length, true);
  bytes.set(text, 42);
  view.setBigUint64(42 + text.length, BigInt(header.messageId), true);
  return view;
}
