/** Searches and builds long ascending arrays of numbers. */
import type { Steps } from './threads/steps.ts';

/** The numbers that one step of a sort handles, in a few milliseconds. */
const STEP_NUMBERS = 32_768;

/** The count of the numbers that are less than `value`. That is also its position, if it is there. */
export function countBelow(ascending: ArrayLike<number>, value: number): number {
  let low = 0;
  let high = ascending.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ascending[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The position of `value`, or -1. */
export function positionIn(ascending: ArrayLike<number>, value: number): number {
  const at = countBelow(ascending, value);
  return at < ascending.length && ascending[at] === value ? at : -1;
}

/** Returns the numbers in ascending order. It is a merge sort, because that can pause. It overwrites its input. */
export function* sortInSteps(numbers: Float64Array): Steps<Float64Array> {
  const { length } = numbers;
  let isSorted = true;
  for (let at = 0; at < length; at += STEP_NUMBERS) {
    if (at > 0) yield;
    const run = numbers.subarray(at, at + STEP_NUMBERS);
    if (!ascends(run)) run.sort();
    if (at > 0 && numbers[at - 1]! > numbers[at]!) isSorted = false;
  }
  if (isSorted) return numbers;
  let source = numbers;
  let target: Float64Array = new Float64Array(length);
  for (let run = STEP_NUMBERS; run < length; run *= 2) {
    for (let at = 0; at < length; at += 2 * run) {
      const first = source.subarray(at, at + run);
      const second = source.subarray(at + run, at + 2 * run);
      yield* merge(first, second, target.subarray(at, at + 2 * run));
    }
    [source, target] = [target, source];
  }
  return source;
}

/** Whether no number is less than the one before it. */
export function ascends(numbers: ArrayLike<number>): boolean {
  for (let at = 1; at < numbers.length; at++) if (numbers[at - 1]! > numbers[at]!) return false;
  return true;
}

function* merge(first: Float64Array, second: Float64Array, target: Float64Array): Steps<void> {
  let left = 0;
  let right = 0;
  for (let at = 0; at < target.length; at++) {
    if (at % (8 * STEP_NUMBERS) === 0) yield;
    const takesLeft =
      right === second.length || (left < first.length && first[left]! <= second[right]!);
    target[at] = takesLeft ? first[left++]! : second[right++]!;
  }
}
