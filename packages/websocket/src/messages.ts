/**
 * Parses and encodes the messages of TDengine 3's WebSocket protocol: JSON text frames, and binary
 * frames whose header has two ids and an action.
 */
import { parseShallowJson, ErrorCode, TaosError, errorMessageOf } from '@tdnode/common';

/** The release whose protocol is served. Connectors choose their requests by it, and JDBC's refuses one below 3.3.6.0. */
export const SERVER_VERSION = '3.3.8.0';
/** taosAdapter's code for its own errors. */
export const ADAPTER_ERROR = 0xffff;

/** Actions of binary messages. */
export const BinaryAction = { setTags: 1, bind: 2, query: 6, fetch: 7, bind2: 9 } as const;

/** The names that responses give to binary actions. Connectors discard a response with another name. */
export const binaryActionNames: Readonly<Record<number, string>> = {
  [BinaryAction.setTags]: 'set_tags',
  [BinaryAction.bind]: 'bind',
  3: 'write_raw',
  4: 'write_raw_block',
  5: 'write_raw_block_with_fields',
  [BinaryAction.query]: 'binary_query',
  [BinaryAction.bind2]: 'stmt2_bind',
  10: 'validate_sql',
  11: 'stmt2_bind_exec',
};

/** The members of a JSON object: an action's arguments, or its response. */
export type Members = Readonly<Record<string, unknown>>;

/** Returns a string argument, or '' if the value is not a string. */
export function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

/** A JSON request. Request ids have 64 bits, so they are kept as decimal strings. */
export interface TextMessage {
  readonly action: string;
  readonly requestId: string;
  readonly args: Members;
  /** The JSON text, which has the exact digits of long integers. */
  readonly text: string;
}

/**
 * A binary request: `{ u64 request id, u64 result id, u64 action, u16 1 }`, followed by the
 * action's payload.
 */
export interface BinaryMessage {
  readonly action: number;
  readonly requestId: string;
  readonly resultId: number;
  readonly body: Uint8Array;
  /**
   * The payload including the header's last two bytes, for actions that carry a raw block, whose
   * own version field starts there.
   */
  readonly block: Uint8Array;
}

const HEADER_BYTES = 26;

/** Parses a text frame. Returns undefined if it is not a valid request. */
export function readText(text: string): TextMessage | undefined {
  try {
    const { action, args } = parseShallowJson(text) as { action?: unknown; args?: unknown };
    if (typeof action !== 'string') return undefined;
    const requestId = /"req_id"\s*:\s*(\d{1,20})/u.exec(text)?.[1] ?? '0';
    const isObject = typeof args === 'object' && args !== null;
    return { action, requestId, args: isObject ? (args as Record<string, unknown>) : {}, text };
  } catch {
    return undefined; // invalid JSON, which the caller reports
  }
}

/** Parses a binary frame. Returns undefined if it is shorter than the header. */
export function readBinary(bytes: Uint8Array): BinaryMessage | undefined {
  if (bytes.length < HEADER_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return {
    requestId: String(view.getBigUint64(0, true)),
    resultId: Number(view.getBigUint64(8, true)),
    action: Number(view.getBigUint64(16, true)),
    body: bytes.subarray(HEADER_BYTES),
    block: bytes.subarray(HEADER_BYTES - 2),
  };
}

/** Extracts the SQL of a binary query: a u32 length, then UTF-8. */
export function statementOf(body: Uint8Array): Uint8Array {
  const length = new DataView(body.buffer, body.byteOffset, body.length).getUint32(0, true);
  return body.subarray(4, 4 + length);
}

/** Encodes a JSON response, which reports success unless `more` has a `code`. */
export function textResponse(
  action: string,
  requestId: string,
  elapsedMs: number,
  more: Readonly<Record<string, unknown>> = {},
): string {
  const rest = JSON.stringify({ timing: Math.round(elapsedMs * 1e6), action, ...more }).slice(1);
  const code = 'code' in more ? '' : '"code":0,"message":"",';
  return `{${code}"req_id":${requestId},${rest}`;
}

/** Encodes the response to a binary fetch: a block, the end of the result, or an error. */
export function fetchResponse(
  { requestId, resultId }: BinaryMessage,
  elapsedMs: number,
  outcome: { readonly block?: Uint8Array; readonly code?: number; readonly message?: string },
): Uint8Array {
  const { block, code = 0, message = '' } = outcome;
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

/** Converts an error to its code and its message, including the detail. */
export function failureOf(error: unknown): Failure {
  const code = error instanceof TaosError ? error.code : ErrorCode.TSC_APP_ERROR;
  if (!(error instanceof TaosError)) return { code, message: errorMessageOf(error) };
  const { message, detail } = error;
  return { code, message: detail === undefined ? message : `${message}: ${detail}` };
}

/** Members without which the Rust connector cannot parse a response, even if it is an error. */
const REQUIRED_MEMBERS: ReadonlyMap<string, Members> = new Map([
  ['prepare', { is_insert: false }],
  ['committed', { committed: [] }],
  ['position', { position: [] }],
  ['fetch_json_meta', { data: null }],
]);

/**
 * The members of the response to a JSON request that failed. Connectors route the responses of a
 * prepared statement by `stmt_id`, and wait forever for one that they cannot route or parse.
 */
export function textFailureOf({ action, args }: TextMessage, error: unknown): Failure {
  const id = args['stmt_id'];
  const statement = typeof id === 'number' ? { stmt_id: id } : {};
  return { ...failureOf(error), ...statement, ...REQUIRED_MEMBERS.get(action) };
}
