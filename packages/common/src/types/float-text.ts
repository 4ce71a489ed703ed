/**
 * Formats a FLOAT with the fewest digits that round-trip. Nine always suffice, and most values need
 * fewer.
 */
export function shortestFloat(value: number): string {
  for (let digits = 6; digits < 9; digits++) {
    const rounded = Number(value.toPrecision(digits));
    if (Math.fround(rounded) === value) return String(rounded);
  }
  return String(Number(value.toPrecision(9)));
}
