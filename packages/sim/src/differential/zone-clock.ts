/**
 * A reference implementation of day, month and year boundaries in a time zone. It uses only `Intl`,
 * and is written for clarity and not speed.
 */
const QUARTER_MS = 15 * 60_000;

const calendars = new Map<string, Intl.DateTimeFormat>();
const starts = new Map<string, number>();

/** The local year, month and day at `ms` since 1970. */
function dateOf(ms: number, zone: string): readonly [year: number, month: number, day: number] {
  let calendar = calendars.get(zone);
  if (calendar === undefined) {
    calendar = new Intl.DateTimeFormat('en-CA', {
      timeZone: zone,
      year: 'numeric',
      month: '2-digit',
      day: '2-digit',
    });
    calendars.set(zone, calendar);
  }
  const [year, month, day] = calendar.format(ms).split('-').map(Number);
  return [year!, month!, day!];
}

/** The start of the day, month or year that contains `ms`, in ms since 1970. */
export function startOf(unit: 'd' | 'n' | 'y', ms: number, zone: string): number {
  const [year, ofYear, ofMonth] = dateOf(ms, zone);
  const month = unit === 'y' ? 1 : ofYear;
  const day = unit === 'd' ? ofMonth : 1;
  const key = `${zone} ${year}-${month}-${day}`;
  const known = starts.get(key);
  if (known !== undefined) return known;
  let start = Date.UTC(year, month - 1, day) - 15 * 4 * QUARTER_MS;
  while (dateOf(start, zone).join() !== [year, month, day].join()) start += QUARTER_MS;
  starts.set(key, start);
  return start;
}
