import type { CodedColumn } from '@tdnode/common';
import type { ScanBlock } from '../scan.ts';
import { MIN_CODED_ROWS } from '../tuning/thresholds.ts';

/** Whether a block is long enough to ask it for codes. */
export function mayUseCodes(block: ScanBlock): boolean {
  return block.coded !== undefined && block.rows >= MIN_CODED_ROWS.value;
}

/**
 * Column `i` as a dictionary, if work on its values costs no more than on the rows. A part of a
 * stored block has the dictionary of the whole, which may be far longer.
 */
export function shortDictionaryOf(block: ScanBlock, i: number): CodedColumn | undefined {
  const coded = mayUseCodes(block) ? block.coded?.(i) : undefined;
  // Allow one more value, since a dictionary may list NULL even if no row has it.
  return coded !== undefined && coded.size <= block.rows + 1 ? coded : undefined;
}
