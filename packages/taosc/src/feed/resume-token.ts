/** Encodes a subscription's offsets as a token that its client keeps. Pure. */
import { invalidOperation } from '@tdnode/common';
import type { FeedOffsets } from '@tdnode/contracts';

/** The contents of a token. */
export interface ResumePoint {
  /** The database's creation time, which identifies it. */
  readonly created: number;
  readonly offsets: FeedOffsets;
}

/**
 * The token is `<created>_<vgroup>-<offset>_…_n<count>n`, with the count of pairs in decimal and
 * the other numbers in base 36. The count reveals a token that was cut short.
 */
export function encodeToken({ created, offsets }: ResumePoint): string {
  const pairs = offsets.map((pair) => pair.map((number) => number.toString(36)).join('-'));
  return [Math.floor(created).toString(36), ...pairs, `n${pairs.length}n`].join('_');
}

/**
 * Decodes a token. Throws TSC_INVALID_OPERATION unless it is well-formed and belongs to the
 * database created at `created`.
 */
export function decodeToken(token: string, created: number): FeedOffsets {
  const [head = '', ...rest] = token.split('_');
  const pairs = rest.slice(0, -1);
  const isWellFormed =
    rest.at(-1) === `n${pairs.length}n` &&
    pairs.every((pair) => /^[\da-z]{1,6}-[\da-z]{1,10}$/.test(pair));
  if (!isWellFormed) throw invalidToken(token, 'it is malformed or incomplete');
  if (head !== Math.floor(created).toString(36))
    throw invalidToken(
      token,
      'it is of another database, or of this one before it was restored or created again',
    );
  return pairs.map((pair) => {
    const [vgId, offset] = pair.split('-');
    return [Number.parseInt(vgId!, 36), Number.parseInt(offset!, 36)] as const;
  });
}

function invalidToken(token: string, reason: string): Error {
  return invalidOperation(`invalid resume token: ${reason}`, token.slice(0, 64));
}
