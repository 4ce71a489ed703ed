import { NARROW_ROW_BYTES_MAX, ROW_BYTES_MAX, rowBytes, type Column } from '@tdnode/common';
import { Level, type Session } from '@tdnode/contracts';
import { stateOf, type Context } from '../context.ts';
import { levelInForce } from '../sdb/state.ts';

/** The bytes that a row may have. */
export interface RowLimit {
  readonly bytes: number;
  /** For errors: the limit, and how to get a higher one. */
  readonly text: string;
}

export const WIDEST_ROW: RowLimit = {
  bytes: ROW_BYTES_MAX,
  text: `a row may have ${ROW_BYTES_MAX} bytes`,
};

/** Dialect 2 keeps the limit of TDengine 2.1, unless the table's `existing` columns exceed it. */
export function rowLimitOf(
  context: Context,
  { dialect }: Session,
  existing: readonly Column[] = [],
): RowLimit {
  if (rowBytes(existing) > NARROW_ROW_BYTES_MAX) return WIDEST_ROW;
  if (dialect === 2) return narrowLimit('in dialect 3');
  if (levelInForce(stateOf(context)) >= Level.wideRows) return WIDEST_ROW;
  return narrowLimit(`once the cluster has feature level ${Level.wideRows}`);
}

function narrowLimit(remedy: string): RowLimit {
  const bytes = NARROW_ROW_BYTES_MAX;
  return { bytes, text: `a row may have ${bytes} bytes, and ${ROW_BYTES_MAX} ${remedy}` };
}
