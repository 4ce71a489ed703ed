import { f64Vector, type Vector } from '@tdnode/common';
import { MAX_MS, instantsOf, ticksPerMs } from './instants.ts';
import type { Argument, Evaluation } from './scalar-function.ts';

/** The longest run. No zone changes its offset and changes it back within this time. */
const MAX_RUN_MS = 3_600_000;

/**
 * Reads a field of the local time that can change only at multiples of `stepMs`, which divides an
 * hour or is a multiple of one. `field` gets local milliseconds since 1970, and is called once for
 * each run of rows within one step.
 */
export function readInRuns(
  time: Argument,
  evaluation: Evaluation,
  stepMs: number,
  field: (localMs: number) => number,
): Vector {
  const { from, to, zone, temporaries } = evaluation;
  const ms = millisecondsOf(time, evaluation);
  const data = temporaries.take(to);
  const runMs = Math.min(stepMs, MAX_RUN_MS);
  for (let row = from; row < to;) {
    const instant = Math.floor(ms[row]!);
    if (!(Math.abs(instant) <= MAX_MS)) {
      data[row++] = NaN;
      continue;
    }
    const offset = zone.offsetMs(instant);
    const local = instant + offset;
    const value = field(local);
    data[row++] = value;
    const end = Math.min((Math.floor(local / runMs) + 1) * runMs - offset, MAX_MS + 1);
    const isNextInRun = row < to && ms[row]! >= instant && ms[row]! < end;
    // If the clock is changed within the step, each row needs its own offset.
    if (!isNextInRun || zone.offsetMs(end - 1) !== offset) continue;
    while (row < to && ms[row]! >= instant && ms[row]! < end) data[row++] = value;
  }
  return f64Vector(data);
}

/** The times in milliseconds, which may have a fraction or lie outside the calendar. */
function millisecondsOf(time: Argument, evaluation: Evaluation): Float64Array {
  const { vector } = time;
  if (vector.kind === 'f64' && ticksPerMs(evaluation) === 1) return vector.data;
  return instantsOf(time, evaluation).ms;
}
