/** The limit on how far compressed data may expand. */
import { ImportError } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';

/** Up to this size, any ratio is accepted. */
export const FREE_BYTES = 32 << 20;
/** Well above that of rows with distinct times, and well below deflate's greatest, about 1000. */
const DEFAULT_RATIO = 200;

/** Throws ImportError if `storedBytes` expand too far. */
export function checkExpansion(
  expandedBytes: number,
  storedBytes: number,
  { max_expansion: ratio = DEFAULT_RATIO }: ImportOptions,
): void {
  if (expandedBytes > FREE_BYTES && expandedBytes > storedBytes * ratio)
    throw new ImportError(
      `the file expands to more than ${FREE_BYTES >> 20} MiB and ${ratio} times its size; if you trust it, raise max_expansion`,
    );
}
