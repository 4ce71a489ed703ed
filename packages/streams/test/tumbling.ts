import type { WindowCutter } from '@tdnode/query';

/** Windows of this many ticks that do not overlap. */
export function tumbling(width: number): WindowCutter {
  return {
    overlaps: false,
    first: (ts) => Math.floor(ts / width) * width,
    end: (start) => start + width,
    next: (start) => start + width,
  };
}
