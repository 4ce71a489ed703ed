/** Finds the instants at which a zone's offset changes. */
import { BoundedCache, MS_PER_DAY, timeZone, type TimeZone } from '@tdnode/common';

/** From `atMs` on, the offset is `afterMs`. */
export interface ClockChange {
  readonly atMs: number;
  readonly beforeMs: number;
  readonly afterMs: number;
}

/** Zones are searched in steps within which no offset changes twice, about a year at a time. */
const STEP_MS = 12 * MS_PER_DAY;
const SEARCHED_MS = 32 * STEP_MS;
/** No zone changed its offset before this. */
const FIRST_CHANGE_MS = Date.UTC(1844, 0);

const known = new BoundedCache<string, readonly ClockChange[]>(4096);

/** The changes within a closed range, ascending. */
export function clockChanges(zone: string, fromMs: number, toMs: number): ClockChange[] {
  const changes: ClockChange[] = [];
  const first = Math.floor((Math.max(fromMs, FIRST_CHANGE_MS) - 1) / SEARCHED_MS);
  for (let part = first; part * SEARCHED_MS < toMs; part++) {
    const key = `${part} ${zone}`;
    let found = known.get(key);
    if (found === undefined) known.set(key, (found = search(timeZone(zone), part * SEARCHED_MS)));
    changes.push(...found.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs));
  }
  return changes;
}

/** The changes after `startMs`, up to and including the start of the next search. */
function search(zone: TimeZone, startMs: number): ClockChange[] {
  const changes: ClockChange[] = [];
  for (let ms = startMs; ms < startMs + SEARCHED_MS; ms += STEP_MS) {
    const beforeMs = zone.offsetMs(ms);
    const afterMs = zone.offsetMs(ms + STEP_MS);
    if (beforeMs === afterMs) continue;
    let low = ms;
    let high = ms + STEP_MS;
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (zone.offsetMs(middle) === beforeMs) low = middle;
      else high = middle;
    }
    changes.push({ atMs: high, beforeMs, afterMs });
  }
  return changes;
}
