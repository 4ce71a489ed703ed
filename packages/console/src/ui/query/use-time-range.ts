import { useState } from 'preact/hooks';
import type { TimeRange } from '../../model/time-range.ts';

/** The shared time range, and the functions that change it. */
export interface RangeControl {
  readonly range: TimeRange;
  readonly choose: (range: TimeRange) => void;
  /** Narrows the range from a chart selection; `zoomOut` restores the previous one. */
  readonly zoomTo: (from: number, to: number) => void;
  readonly zoomOut: () => void;
}

/** The last day. */
export const DEFAULT_RANGE: TimeRange = { kind: 'last', ms: 86_400_000 };

/** The time range shared by all tabs, with a stack of zoom levels. */
export function useTimeRange(first = DEFAULT_RANGE): RangeControl {
  const [[range, ...before], setRanges] = useState<readonly [TimeRange, ...TimeRange[]]>([first]);
  const [last, ...earlier] = before;
  return {
    range,
    choose: (next) => setRanges([next]),
    zoomTo: (from, to) => setRanges([{ kind: 'between', from, to }, range, ...before]),
    zoomOut: () => last !== undefined && setRanges([last, ...earlier]),
  };
}
