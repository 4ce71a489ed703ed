/** Loops that apply each row's value to the state of its own slot. */
import type { RowSlots } from './aggregator.ts';

/** Adds each row's value to its slot's sum. The values must not be NULL. */
export function addToSlots(
  data: Float64Array,
  { slots, from, to }: RowSlots,
  sums: Float64Array,
): void {
  for (let row = from; row < to; row++) sums[slots[row]!]! += data[row]!;
}

/**
 * Raises each slot's maximum. The comparison is negated so that it also accepts NaN, which a slot
 * without a value has.
 */
export function raiseSlots(
  data: Float64Array,
  { slots, from, to }: RowSlots,
  maxima: Float64Array,
): void {
  for (let row = from; row < to; row++) {
    const value = data[row]!;
    const slot = slots[row]!;
    if (!(maxima[slot]! >= value) && value === value) maxima[slot] = value;
  }
}

/** Like `raiseSlots`, for the least values. */
export function lowerSlots(
  data: Float64Array,
  { slots, from, to }: RowSlots,
  minima: Float64Array,
): void {
  for (let row = from; row < to; row++) {
    const value = data[row]!;
    const slot = slots[row]!;
    if (!(minima[slot]! <= value) && value === value) minima[slot] = value;
  }
}
