/**
 * Integer arithmetic that is shown as DOUBLE (`as double`) has a result even where a step overflows.
 * Such rows are computed again in big integers, and rounded once.
 */
import { f64Vector } from '@tdnode/common';
import { valueAt } from '../functions/extreme.ts';
import { asNumbers } from '../functions/ranges.ts';
import { UNBOUNDED_OPERATORS, type UnboundedOperator } from './integers.ts';
import type { Argument, Evaluation, Failure } from './scalar-function.ts';
import type { RunStep } from './value-list.ts';

/** The steps of a program, and the values of those that have been computed. */
export interface ComputedSteps {
  readonly steps: readonly RunStep[];
  readonly values: readonly (Argument | undefined)[];
}

/** Mends the failed rows of `rounded`, which is the step `at` as a DOUBLE. */
export function withoutOverflows(
  rounded: Argument,
  at: number,
  computed: ComputedSteps,
  { from, to }: Pick<Evaluation, 'from' | 'to'>,
): Argument {
  const data = asNumbers(rounded.vector, from, to).slice();
  const failures: (Failure | undefined)[] = [...rounded.failures!];
  for (let row = from; row < to; row++) {
    if (failures[row] === undefined) continue;
    const value = unboundedValue(at, row, computed, new Map());
    if (value === undefined) continue;
    const number = value === null ? NaN : Number(value);
    // As in arithmetic on doubles, a result beyond their range is NULL.
    data[row] = Number.isFinite(number) ? number : NaN;
    failures[row] = undefined;
  }
  const hasFailures = failures.some((failure) => failure !== undefined);
  return { ...rounded, vector: f64Vector(data), failures: hasFailures ? failures : undefined };
}

/** Undefined if the row has failed in another function than an integer operator. */
type Unbounded = bigint | null | undefined;

/** No DOUBLE reaches this. Steps can share their arguments, so sizes could otherwise double with each. */
const MAX_SIZE = 2n ** 1024n;

function unboundedValue(
  at: number,
  row: number,
  computed: ComputedSteps,
  known: Map<number, Unbounded>,
): Unbounded {
  const step = computed.steps[at]!;
  const value = computed.values[at];
  // The arguments of a step whose value was provided are not computed.
  if (value === undefined) return undefined;
  if (value.failures?.[row] === undefined) {
    const number = valueAt(value.vector, row);
    return Number.isNaN(number) ? null : BigInt(number);
  }
  if (step.kind !== 'call' || known.has(at)) return known.get(at);
  const operator = UNBOUNDED_OPERATORS.get(step.name);
  if (operator === undefined) return undefined;
  const args = step.args.map((arg) => unboundedValue(arg, row, computed, known));
  const result = applied(operator, args);
  known.set(at, result);
  return result;
}

function applied(operator: UnboundedOperator, args: readonly Unbounded[]): Unbounded {
  if (args.includes(undefined)) return undefined;
  if (args.includes(null)) return null;
  const result = operator(args[0]!, args[1] ?? 0n);
  const isTooLarge = typeof result === 'bigint' && (result > MAX_SIZE || result < -MAX_SIZE);
  return isTooLarge ? null : result;
}
