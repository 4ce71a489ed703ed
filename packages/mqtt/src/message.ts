/** A received message, and its limits. */
import { isUtf8 } from 'node:buffer';
import { cutText } from '@tdnode/common';

/** A larger payload is rejected. */
export const PAYLOAD_BYTES_MAX = 1024 * 1024;
/** How much of a payload is shown with its rejection or in a preview. */
export const EXCERPT_BYTES = 4096;

/** One PUBLISH packet. */
export interface Message {
  /** The packet identifier to acknowledge; 0 with QoS 0. */
  readonly id: number;
  readonly qos: number;
  readonly topic: string;
  /** Only the start, if the packet was too large to keep. */
  readonly payload: Buffer;
  /** The length of the payload as it was sent. */
  readonly bytes: number;
  /** Its retain flag. A `Connection` leaves it set only on what was replayed to a subscription. */
  readonly isRetained: boolean;
  readonly receivedMs: number;
}

/** One bounded line of valid Unicode, from a reason that may quote any part of a message. */
export function printable(reason: string): string {
  return cutText(reason).replaceAll(/[\p{Cs}\p{Cc}]/gu, ' ');
}

/** The start of a payload as text, or else as `\x` and hexadecimal digits. */
export function excerptOf({ payload }: Message): string {
  let end = EXCERPT_BYTES;
  // Does not cut within a character.
  while (end > EXCERPT_BYTES - 3 && ((payload[end] ?? 0) & 0xc0) === 0x80) end--;
  const start = payload.subarray(0, end);
  return isUtf8(start) && !start.includes(0)
    ? start.toString()
    : `\\x${payload.toString('hex', 0, EXCERPT_BYTES)}`;
}
