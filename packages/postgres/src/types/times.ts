/** Converts the times and intervals that a client sends to text that the parser reads. */
import { scanIsoTime } from '@tdnode/common';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { EPOCH_US } from './value-encoder.ts';

const FIRST_MS = Date.parse('0001-01-01T00:00:00Z');
const LAST_MS = Date.parse('9999-12-31T23:59:59.999Z');

/** The form that drivers send, which needs no rewriting. */
export const USUAL_TIME = /^[\d-]{10}[ T]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d(?::\d\d)?)?$/;

/** Reads an ISO 8601 time. As in PostgreSQL, the parts that the type lacks are ignored. */
export function timeOfText(
  text: string,
  type: 'date' | 'timestamp' | 'timestamptz',
): string | undefined {
  const time = scanIsoTime(text.trim(), 'postgres');
  if (time === undefined || Number.isNaN(time.localMs)) return undefined;
  const { localMs, offsetMs } = time;
  if (type === 'date') return `${secondText(localMs).slice(0, 10)} 00:00:00`;
  const fraction = time.fraction === '' ? '' : `.${time.fraction}`;
  if (type === 'timestamp' || offsetMs === undefined) return secondText(localMs) + fraction;
  return `${secondText(localMs - offsetMs)}${fraction}+00`;
}

/** Formats microseconds since 2000, without a zone. */
export function timeOfMicros(micros: bigint): string {
  const fraction = ((micros % 1_000_000n) + 1_000_000n) % 1_000_000n;
  const second = secondText(Number((micros - fraction) / 1000n) + EPOCH_US / 1000);
  return fraction === 0n ? second : `${second}.${String(fraction).padStart(6, '0')}`;
}

/** Formats a binary interval. */
export function intervalOfBinary(bytes: Buffer): string {
  const micros = bytes.readBigInt64BE(0);
  const parts = [
    `${bytes.readInt32BE(12)} months`,
    `${bytes.readInt32BE(8)} days`,
    `${micros / 1_000_000n} seconds`,
    `${micros % 1_000_000n} microseconds`,
  ];
  return parts.filter((part) => !part.startsWith('0')).join(' ') || '0 seconds';
}

function secondText(ms: number): string {
  if (ms < FIRST_MS || ms > LAST_MS)
    throw new PostgresError(
      SqlState.datetimeFieldOverflow,
      `the time ${ms} ms after 1970 is outside the years 1 to 9999`,
    );
  return new Date(ms).toISOString().slice(0, 19).replace('T', ' ');
}
