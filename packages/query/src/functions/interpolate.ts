/**
 * The value that lies `share` (0 to 1) of the way from `a` to `b`. Between an infinity and a number
 * it is that infinity, and between opposite infinities NaN.
 */
export function interpolate(a: number, b: number, share: number): number {
  const distance = b - a;
  if (Number.isFinite(distance)) return a + distance * share;
  // An infinity times 0 would be NaN.
  if (share === 0) return a;
  if (share === 1) return b;
  return a * (1 - share) + b * share;
}
