/** Encodes a subscription's offsets as a token that its client keeps. Pure. */
import { invalidOperation } from '@tdnode/common';
import { SKIPPED_MAX, type FeedOffsets } from '@tdnode/contracts';

/** The contents of a token. */
export interface ResumePoint {
  /** The database's creation time, which identifies it. */
  readonly created: number;
  readonly offsets: FeedOffsets;
}

/**
 * The token is `<created>_<part>_…_n<count>n`, with the count of parts in decimal and the other
 * numbers in base 36. The count reveals a token that was cut short. A part is `<vgroup>-<offset>`,
 * then with a history `-<time>-<checksum>`, and `-<uid>-<offset>` for each skipped table.
 */
export function encodeToken({ created, offsets }: ResumePoint): string {
  const parts = offsets.map(([vgId, offset, history]) => {
    const rest = history ? [history.time, history.checksum, ...history.skipped.flat()] : [];
    return [vgId, offset, ...rest].map((number) => number.toString(36)).join('-');
  });
  return [Math.floor(created).toString(36), ...parts, `n${parts.length}n`].join('_');
}

/**
 * Decodes a token. Throws TSC_INVALID_OPERATION unless it is well-formed and belongs to the
 * database created at `created`.
 */
export function decodeToken(token: string, created: number): FeedOffsets {
  const [head = '', ...rest] = token.split('_');
  const parts = rest.slice(0, -1);
  const offsets = parts.flatMap((part) => decodePart(part));
  if (rest.at(-1) !== `n${parts.length}n` || offsets.length < parts.length)
    throw invalidToken(token, 'it is malformed or incomplete');
  if (head !== Math.floor(created).toString(36))
    throw invalidToken(
      token,
      'it is of another database or cluster, or of this database before it was restored or created again',
    );
  return offsets;
}

/** Returns no offset if the part is malformed. */
function decodePart(part: string): FeedOffsets {
  const fields = part.split('-');
  const isWellFormed =
    /^[\da-z]{1,6}-[\da-z]{1,10}(?:-|$)/.test(part) &&
    fields.length % 2 === 0 &&
    fields.length <= 4 + 2 * SKIPPED_MAX &&
    fields.every((digits) => /^[\da-z]{1,11}$/.test(digits));
  if (!isWellFormed) return [];
  const numbers = fields.map((digits) => Number.parseInt(digits, 36));
  const [vgId = 0, offset = 0, time, checksum = 0, ...rest] = numbers;
  if (time === undefined) return [[vgId, offset]];
  if (checksum >= 2 ** 32) return [];
  const skipped = rest.flatMap((uid, i) => (i % 2 === 0 ? [[uid, rest[i + 1]!] as const] : []));
  return [[vgId, offset, { time, checksum, skipped }]];
}

function invalidToken(token: string, reason: string): Error {
  return invalidOperation(`invalid resume token: ${reason}`, token.slice(0, 64));
}
