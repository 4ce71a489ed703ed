/**
 * Counts the work of this thread that depends on what users write: planning, expressions and
 * pattern matching. A unit is about 5 ns, or one computed byte. Time slices end by this count, and a
 * step that cannot be divided is refused when it exceeds a limit.
 */
import { TaosError, invalidOperation } from '../errors/taos-error.ts';

/** The most work between two points at which a statement can yield: about a fifth of a second. */
export const MAX_STEP_UNITS = 40_000_000;

const TOO_COMPLEX = 'statement too complex';

const meter = { units: 0, limit: Infinity, step: '' };

/** Counts work, before it is done where possible. Throws TaosError if its step takes too much. */
export function countWork(units: number): void {
  meter.units += units;
  if (meter.units > meter.limit)
    throw invalidOperation(
      TOO_COMPLEX,
      `${meter.step} takes more than ${MAX_STEP_UNITS} units of work: use fewer subqueries, columns or functions, or shorter strings and patterns`,
    );
}

/** Whether a step was refused for its work. */
export function isTooComplex(error: unknown): boolean {
  return error instanceof TaosError && error.message.endsWith(TOO_COMPLEX);
}

/** The units that this thread has counted so far. */
export function workDone(): number {
  return meter.units;
}

/** Runs synchronous work that may count at most `maxUnits`. `step` names it in the error. */
export function boundedStep<T>(step: string, work: () => T, maxUnits = MAX_STEP_UNITS): T {
  if (meter.limit < Infinity) return work();
  meter.limit = meter.units + maxUnits;
  meter.step = step;
  try {
    return work();
  } finally {
    meter.limit = Infinity;
  }
}

/** Runs a generator, with `boundedStep` around each of its steps. */
export function* boundedSteps<T, Result, Sent>(
  step: string,
  steps: Generator<T, Result, Sent | undefined>,
  maxUnits = MAX_STEP_UNITS,
): Generator<T, Result, Sent | undefined> {
  let sent: Sent | undefined;
  const next = (): IteratorResult<T, Result> => steps.next(sent);
  try {
    for (;;) {
      const { done, value } = boundedStep(step, next, maxUnits);
      if (done === true) return value;
      sent = yield value;
    }
  } finally {
    steps.return(undefined as Result);
  }
}
