/** Text and JSON in request bodies. Bytes that are not in the expected encoding are refused, never replaced. */
import { isUtf8 } from 'node:buffer';
import {
  parseShallowJson,
  replaceJsonNumbers,
  TextEncodingError,
  decodeText,
  encodingName,
} from '@tdnode/common';
import type { FastifyRequest } from 'fastify';
import { BadRequestError } from './failure.ts';

/** The error message for invalid UTF-8. */
export const NOT_UTF8 =
  'not valid UTF-8: send UTF-8, or name the encoding, as in Content-Type: text/plain; charset=gbk';

/**
 * The body as UTF-8 without a byte order mark. It is converted if it has the mark of UTF-16, or if
 * `Content-Type` names a charset. Otherwise it is not checked, so that the parser can refuse single
 * lines.
 */
export async function utf8Body(request: FastifyRequest): Promise<Buffer> {
  const body = await request.payload.read();
  if (body[0] === 0xef && body[1] === 0xbb && body[2] === 0xbf) return body.subarray(3);
  const label = /;\s*charset="?([^\s";]+)/iu.exec(request.headers['content-type'] ?? '')?.[1];
  const hasMark = (body[0] === 0xff && body[1] === 0xfe) || (body[0] === 0xfe && body[1] === 0xff);
  if (!hasMark && (label === undefined || isMeantAsUtf8(body, label))) return body;
  try {
    return Buffer.from(decodeText(body, label));
  } catch (error) {
    throw error instanceof TextEncodingError
      ? new BadRequestError(error.message, { cause: error })
      : error;
  }
}

/** HTTP libraries label any text as ISO-8859-1 or ASCII by default. Real text in those is hardly ever valid UTF-8. */
function isMeantAsUtf8(body: Uint8Array, label: string): boolean {
  if (/^utf-?8$/iu.test(label)) return true;
  if (!isUtf8(body)) return false;
  try {
    return encodingName(label) === 'windows-1252';
  } catch (error) {
    if (error instanceof TextEncodingError) return true; // an unknown label on valid UTF-8 does no harm
    throw error;
  }
}

/** Parses JSON. An integer that a double might round becomes a string of its digits. Throws BadRequestError. */
export function parseJson(body: Uint8Array): unknown {
  if (!isUtf8(body)) throw new BadRequestError('the body is not valid UTF-8');
  const text = Buffer.from(body.buffer, body.byteOffset, body.length).toString();
  try {
    return parseShallowJson(/[:,[]\s*-?\d{16}/u.test(text) ? withLongIntegersQuoted(text) : text);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new BadRequestError(`the body is not valid JSON: ${reason}`, { cause: error });
  }
}

function withLongIntegersQuoted(json: string): string {
  return replaceJsonNumbers(json, (number) =>
    /^-?\d{16,}$/u.test(number) ? `"${number}"` : number,
  );
}

/**
 * Returns the number in a JSON value or string, as a bigint if it is a long integer; undefined if
 * there is none.
 */
export function numberIn(value: unknown): number | bigint | undefined {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string' || value.trim() === '') return undefined;
  const number = Number(value);
  if (Number.isNaN(number)) return value === 'NaN' ? NaN : undefined;
  return Number.isSafeInteger(number) || !/^-?\d{1,20}$/u.test(value) ? number : BigInt(value);
}
