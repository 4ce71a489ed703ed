/** How a function's result moves as one argument grows. The planner derives time ranges from it. */

/** A span of the local calendar. */
export type Period = 'always' | 'year' | 'month' | 'day' | 'hour';

export type Trend =
  /** Nothing is known, which is always correct. */
  | 'none'
  /** It never falls, or it never rises. */
  | 'monotonic'
  /** Its values come round again, as those of `x % 7` do. */
  | 'repeating'
  /** It grows with the local time within each period, and may step back when the clocks do. */
  | { readonly within: Period };

/** For a function that is monotonic only in the argument at this position. */
export function monotonicIn(position: number): (args: unknown, at: number) => Trend {
  return (_, at) => (at === position ? 'monotonic' : 'none');
}
