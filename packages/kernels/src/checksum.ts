/**
 * Computes CRC-32 with vector instructions, up to four times as fast as the zlib of Node.js.
 *
 * A CRC is the remainder of a message, read as a polynomial over bits, so adding a multiple of the
 * CRC's polynomial does not change it. One such multiple is x³⁰⁰ + x¹⁵⁵ + x¹¹⁷ + x⁸⁹ + 1, and so is
 * its eighth power, which has the same terms in bytes. A byte can thus be cleared by XORing it into
 * those that come 145, 183, 211 and 300 bytes later. A kernel does that, 16 bytes at a time, and
 * leaves only the last bytes for zlib.
 */
import { crc32 } from 'node:zlib';
import { ownInstance } from './instance.ts';

/** zlib is as fast for a shorter message. */
const MIN_KERNEL_BYTES = 1400;
const MIN_TAIL_BYTES = 300;
const VECTOR_BYTES = 16;
const CRC_BYTES = 4;
/**
 * zlib inverts the CRC that it is given to continue, so this value makes it begin with a remainder
 * of 0.
 */
const NO_REMAINDER = 0xffff_ffff;

/** The same as zlib's `crc32`. */
export function checksum(bytes: Uint8Array): number {
  const { length } = bytes;
  const own = length < MIN_KERNEL_BYTES ? undefined : ownInstance();
  if (own === undefined || length > own.message.length) return crc32(bytes);
  const { message, messageTail } = own;
  message.set(bytes);
  // CRC-32 is defined with its first bytes inverted.
  for (let i = 0; i < CRC_BYTES; i++) message[i]! ^= 0xff;
  const tailBytes = MIN_TAIL_BYTES + ((length - MIN_TAIL_BYTES) % VECTOR_BYTES);
  const end = message.byteOffset + length;
  own.kernels.foldMessage(message.byteOffset, end - tailBytes, end, messageTail.byteOffset);
  return crc32(messageTail.subarray(0, tailBytes), NO_REMAINDER);
}
