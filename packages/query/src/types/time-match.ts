/** Which right rows of an asof or window join are near a left row. */
import type { TimeMatch } from '@tdnode/contracts';

export type { TimeMatch } from '@tdnode/contracts';
export type AsofOperator = Extract<TimeMatch, { kind: 'asof' }>['op'];

/** The least and the greatest `right - left` of a match, which may be infinite. */
export function offsetsOf(match: TimeMatch): { readonly from: number; readonly to: number } {
  if (match.kind === 'window') return match;
  const { op, tolerance } = match;
  if (op === '=') return { from: 0, to: 0 };
  const gap = op.endsWith('=') ? 0 : 1;
  return op.startsWith('>') ? { from: 0 - tolerance, to: 0 - gap } : { from: gap, to: tolerance };
}
