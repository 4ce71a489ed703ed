/** What the start of a WebSocket frame says of its size (RFC 6455, 5.2). */
export interface FrameHeader {
  /** A ping, pong or close. It may come between the frames of a message. */
  readonly isControl: boolean;
  /** Whether it ends its message. */
  readonly isFinal: boolean;
  readonly payloadBytes: number;
  /** With the header. */
  readonly frameBytes: number;
}

const FINAL = 0x80;
const CONTROL = 0x08;
const MASKED = 0x80;
const MASK_BYTES = 4;
/** Lengths that stand for one in the next two or eight bytes. */
const LENGTH_16 = 126;
const LENGTH_64 = 127;

/** Returns undefined if the length has not arrived yet. It validates nothing. */
export function readFrameHeader(bytes: Buffer): FrameHeader | undefined {
  if (bytes.length < 2) return undefined;
  const length = bytes[1]! & ~MASKED;
  const lengthEnd = length === LENGTH_64 ? 10 : length === LENGTH_16 ? 4 : 2;
  if (bytes.length < lengthEnd) return undefined;
  let payloadBytes = length;
  if (length === LENGTH_16) payloadBytes = bytes.readUInt16BE(2);
  if (length === LENGTH_64) payloadBytes = Number(bytes.readBigUInt64BE(2));
  const maskBytes = (bytes[1]! & MASKED) === 0 ? 0 : MASK_BYTES;
  return {
    isControl: (bytes[0]! & CONTROL) !== 0,
    isFinal: (bytes[0]! & FINAL) !== 0,
    payloadBytes,
    frameBytes: lengthEnd + maskBytes + payloadBytes,
  };
}
