/** How often a continuous query looks for changes to its source. */
import type { StreamDefinition } from '@tdnode/contracts';

/** How often late rows and changed tag values are looked for, in ms. */
export const POLL_MS = 5_000;
/** The same for `trigger at_once`. */
const AT_ONCE_POLL_MS = 500;

/** The ms between two reads of the change feed. */
export function pollInterval({ options }: StreamDefinition): number {
  // Two polls must fit into `max_delay`: one finds a change, and a later one computes it.
  const halfDelayMs = (options?.maxDelayMs ?? Infinity) / 2;
  return Math.max(AT_ONCE_POLL_MS, Math.min(halfDelayMs, POLL_MS));
}
