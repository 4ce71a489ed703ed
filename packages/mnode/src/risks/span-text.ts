const UNITS = [
  { seconds: 86_400, name: 'days' },
  { seconds: 3600, name: 'hours' },
  { seconds: 60, name: 'minutes' },
] as const;

/** Gives a rough duration in the largest unit of which it has at least two, such as `36 hours`. */
export function spanText(seconds: number): string {
  const unit = UNITS.find((one) => seconds >= 2 * one.seconds);
  if (unit === undefined) return `${Math.ceil(seconds)} s`;
  return `${Math.round(seconds / unit.seconds)} ${unit.name}`;
}
