/** Which lines of a chart share a value axis. A current of 10 A beside a voltage of 220 V would be flat on the voltage's axis. Pure. */
import type { Line } from './chart-shape.ts';

/** A value axis. */
export interface ValueAxis {
  /** The quantities that it measures. */
  readonly label: string;
  /** Indexes of its lines, ascending. */
  readonly lines: readonly number[];
}

/** Lines that share an axis, with the magnitudes (largest absolute values) of its smallest and largest quantity. */
interface Group {
  readonly lines: readonly number[];
  readonly smallest: number;
  readonly largest: number;
}

/** Quantities share an axis while the largest is at most this many times the smallest. */
const MAX_RATIO = 5;
/** Aggregates that have the unit of their argument. */
const SAME_UNIT = /^(?:avg|min|max|first|last|last_row|twa|interp)\(`?([^()`]+)`?\)$/u;

/**
 * At most `limit` axes, in the order of their first lines. Lines of one quantity always share an axis, so that they can be compared:
 * those of one column, and `min(v)`, `avg(v)` and `max(v)`. Of the rest, the closest in magnitude are put together first.
 */
export function valueAxes(lines: readonly Line[], limit: number): ValueAxis[] {
  const quantities = lines.map(({ column }) => SAME_UNIT.exec(column)?.[1] ?? column);
  const groups = [...new Set(quantities)]
    .map((quantity) => groupOf(quantity, quantities, lines))
    .sort((a, b) => a.largest - b.largest);
  while (groups.length > 1) {
    const pairs = groups.slice(1).map((upper, i) => merged(groups[i]!, upper));
    const ratios = pairs.map(({ smallest, largest }) => (largest === 0 ? 1 : largest / smallest));
    const closest = ratios.indexOf(Math.min(...ratios));
    if (ratios[closest]! > MAX_RATIO && groups.length <= limit) break;
    groups.splice(closest, 2, pairs[closest]!);
  }
  return groups
    .map((group) => ({
      label: [...new Set(group.lines.map((line) => quantities[line]!))].join(', '),
      lines: group.lines,
    }))
    .sort((a, b) => a.lines[0]! - b.lines[0]!);
}

function groupOf(quantity: string, quantities: readonly string[], all: readonly Line[]): Group {
  const lines = quantities.flatMap((one, line) => (one === quantity ? [line] : []));
  let magnitude = 0;
  for (const line of lines)
    for (const value of all[line]!.values)
      if (typeof value === 'number' && Number.isFinite(value))
        magnitude = Math.max(magnitude, Math.abs(value));
  return { lines, smallest: magnitude, largest: magnitude };
}

/** A quantity that is zero or NULL throughout fits any axis. */
function merged(lower: Group, upper: Group): Group {
  return {
    lines: [...lower.lines, ...upper.lines].sort((a, b) => a - b),
    smallest: lower.smallest === 0 ? upper.smallest : lower.smallest,
    largest: upper.largest,
  };
}
