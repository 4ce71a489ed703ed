/** Messages of TDengine 3's WebSocket protocol: JSON texts, and bytes whose head is two numbers and an action. Pure. */
import { ErrorCode, TaosError, sentenceOf } from '@tdnode/common';

/** The version that connectors are told; they refuse servers below 3.3.2.0. */
export const SERVER_VERSION = '3.3.8.0';
/** taosAdapter's code for its own errors. */
export const ADAPTER_ERROR = 0xffff;

/** Actions of binary messages. */
export const BinaryAction = { setTags: 1, bind: 2, query: 6, fetch: 7, bind2: 9 } as const;

/** The members of a JSON object: an action's arguments, or its response. */
export type Members = Readonly<Record<string, unknown>>;

/** An argument that should be a string; anything else counts as empty. */
export function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

/** A JSON message. Request ids are 64 bits wide: their digits are kept as they came. */
export interface TextMessage {
  readonly action: string;
  readonly requestId: string;
  readonly args: Readonly<Record<string, unknown>>;
}

/** A binary message: `{ u64 request id, u64 result id, u64 action, u16 1 }`, then what the action wants. */
export interface BinaryMessage {
  readonly action: number;
  readonly requestId: string;
  readonly resultId: number;
  readonly body: Uint8Array;
  /** Of messages that carry a block, which has its version within: the block. */
  readonly block: Uint8Array;
}

const HEAD_BYTES = 26;

/** Reads a text; undefined where it is no message. */
export function readText(text: string): TextMessage | undefined {
  try {
    const { action, args } = JSON.parse(text) as { action?: unknown; args?: unknown };
    if (typeof action !== 'string') return undefined;
    const requestId = /"req_id"\s*:\s*(\d{1,20})/u.exec(text)?.[1] ?? '0';
    const isObject = typeof args === 'object' && args !== null;
    return { action, requestId, args: isObject ? (args as Record<string, unknown>) : {} };
  } catch {
    return undefined; // no JSON: the caller says so
  }
}

/** Reads bytes; undefined where they are no message. */
export function readBinary(bytes: Uint8Array): BinaryMessage | undefined {
  if (bytes.length < HEAD_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return {
    requestId: String(view.getBigUint64(0, true)),
    resultId: Number(view.getBigUint64(8, true)),
    action: Number(view.getBigUint64(16, true)),
    body: bytes.subarray(HEAD_BYTES),
    block: bytes.subarray(HEAD_BYTES - 2),
  };
}

/** The statement of a query: its length in 32 bits, then UTF-8. */
export function statementOf(body: Uint8Array): Uint8Array {
  const length = new DataView(body.buffer, body.byteOffset, body.length).getUint32(0, true);
  return body.subarray(4, 4 + length);
}

/** A JSON answer. */
export function textAnswer(
  action: string,
  requestId: string,
  elapsedMs: number,
  more: Readonly<Record<string, unknown>> = {},
): string {
  const rest = JSON.stringify({ timing: Math.round(elapsedMs * 1e6), action, ...more }).slice(1);
  const code = 'code' in more ? '' : '"code":0,"message":"",';
  return `{${code}"req_id":${requestId},${rest}`;
}

/** The answer to a fetch: a block, or that there is no more, or an error. */
export function fetchAnswer(
  { requestId, resultId }: BinaryMessage,
  elapsedMs: number,
  what: { readonly block?: Uint8Array; readonly code?: number; readonly message?: string },
): Uint8Array {
  const { block, code = 0, message = '' } = what;
  const text = Buffer.from(message);
  const bytes = new Uint8Array(51 + text.length + (block === undefined ? 0 : 4 + block.length));
  const view = new DataView(bytes.buffer);
  view.setBigUint64(0, 2n ** 64n - 1n, true);
  view.setBigUint64(8, BigInt(BinaryAction.fetch), true);
  view.setUint16(16, 1, true);
  view.setBigUint64(18, BigInt(Math.round(elapsedMs * 1e6)), true);
  view.setBigUint64(26, BigInt(requestId), true);
  view.setUint32(34, code, true);
  view.setUint32(38, text.length, true);
  bytes.set(text, 42);
  view.setBigUint64(42 + text.length, BigInt(resultId), true);
  const finishedAt = 50 + text.length;
  bytes[finishedAt] = block === undefined ? 1 : 0;
  if (block === undefined) return bytes;
  view.setUint32(finishedAt + 1, block.length, true);
  bytes.set(block, finishedAt + 5);
  return bytes;
}

/** The response to the text action `fetch_block`: `u64` nanoseconds taken, `u64` result id, the block. */
export function blockResponse(resultId: number, elapsedMs: number, block: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(16 + block.length);
  const view = new DataView(bytes.buffer);
  view.setBigUint64(0, BigInt(Math.round(elapsedMs * 1e6)), true);
  view.setBigUint64(8, BigInt(resultId), true);
  bytes.set(block, 16);
  return bytes;
}

/** An error as a response reports it. */
export interface Failure extends Members {
  readonly code: number;
  readonly message: string;
}

/** The code of an error, and its text with the detail. */
export function failureOf(error: unknown): Failure {
  const code = error instanceof TaosError ? error.code : ErrorCode.TSC_APP_ERROR;
  if (!(error instanceof TaosError)) return { code, message: sentenceOf(error) };
  const { message, detail } = error;
  return { code, message: detail === undefined ? message : `${message}: ${detail}` };
}
