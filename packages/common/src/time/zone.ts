/**
 * Resolves time zone names: IANA names through Intl, ISO 8601 offsets (`-06:00` is six hours west),
 * POSIX forms (`UTC-8` is eight hours east), and TDengine's `Asia/Shanghai (CST, +0800)`, of which
 * only the first token counts.
 *
 * Intl is slow, so an IANA zone caches its offsets per slot, a period of twelve days. A slot holds
 * the offsets at its start and end, and the instant of the transition between them. This relies on
 * no zone changing its offset twice within twelve days.
 */
import { BoundedCache } from '../cache/bounded-cache.ts';
import { invalidOperation, TaosError } from '../errors/taos-error.ts';
import { MS_PER_DAY } from './civil.ts';
import type { TimeZone } from './time-zone.ts';

const SLOT_MS = 12 * MS_PER_DAY;
/**
 * The slots cached per zone, about 130 years' worth. When the cache is full, a new slot evicts the
 * one that was added first.
 */
const MAX_SLOTS = 4096;
/** Intl refuses instants beyond this (ECMA-262, Time Range). */
const MAX_INTL_MS = 8.64e15;

/** Names come from requests, so the cache is bounded. */
const MAX_ZONES = 1000;
/** Any text may follow a zone's name, and a client could fill the cache with megabytes of it. */
const MAX_CACHED_LENGTH = 256;
const zones = new BoundedCache<string, TimeZone>(MAX_ZONES);

/** Returns the zone with that name; throws TaosError if there is none. */
export function timeZone(name: string): TimeZone {
  const known = zones.get(name);
  if (known !== undefined) return known;
  const token = name.trim().split(/[\s(]/, 1)[0]!;
  const zone = isoZone(token) ?? posixZone(token) ?? ianaZone(token);
  if (name.length <= MAX_CACHED_LENGTH) zones.set(name, zone);
  return zone;
}

/** Returns the zone with that name, or undefined if there is none. */
export function findZone(name: string | null | undefined): TimeZone | undefined {
  try {
    return typeof name === 'string' ? timeZone(name) : undefined;
  } catch (error) {
    if (error instanceof TaosError) return undefined;
    throw error;
  }
}

/**
 * Converts a local time (in ms, as if it were UTC) to epoch ms. An ambiguous time gives the earlier
 * instant by default, and a skipped time uses the offset from before the transition.
 */
export function localToUtcMs(zone: TimeZone, localMs: number): number {
  const before = zone.offsetMs(localMs - MS_PER_DAY);
  const early = localMs - before;
  if (!zone.prefersLater && zone.offsetMs(early) === before) return early;
  return localToLaterUtcMs(zone, localMs);
}

/** Like `localToUtcMs`, but an ambiguous time always gives the later instant, as in PostgreSQL. */
export function localToLaterUtcMs(zone: TimeZone, localMs: number): number {
  const after = zone.offsetMs(localMs + MS_PER_DAY);
  const late = localMs - after;
  // A time before a transition, or skipped by it, has the earlier offset.
  return zone.offsetMs(late) === after ? late : localMs - zone.offsetMs(localMs - MS_PER_DAY);
}

/**
 * Returns how far clocks go back at a local time that occurs twice. It is negative for a time that
 * clocks skip, and 0 for any other.
 */
export function clockShiftMs(zone: TimeZone, localMs: number): number {
  const before = zone.offsetMs(localMs - MS_PER_DAY);
  const after = zone.offsetMs(localMs + MS_PER_DAY);
  if (before === after) return 0;
  const existsBefore = zone.offsetMs(localMs - before) === before;
  const existsAfter = zone.offsetMs(localMs - after) === after;
  return existsBefore === existsAfter ? before - after : 0;
}

/** The zone of an offset such as `-06:00`, if it is one. It needs none of Intl's data. */
export function isoZone(token: string): TimeZone | undefined {
  const match = /^([+-])([01]\d|2[0-3])(?::?([0-5]\d))?$/.exec(token);
  if (match === null) return undefined;
  const minutes = Number(match[2]) * 60 + Number(match[3] ?? 0);
  return new FixedZone(token, (match[1] === '-' ? -minutes : minutes) * 60_000 + 0);
}

function posixZone(token: string): TimeZone | undefined {
  const match = /^(?:[A-Za-z]{3,}|<[A-Za-z0-9+-]+>)([+-]?)(\d{1,2})(?::?(\d{2}))?$/.exec(token);
  if (match === null) return undefined;
  const minutes = Number(match[2]) * 60 + Number(match[3] ?? 0);
  if (minutes > 24 * 60) return undefined;
  return new FixedZone(token, (match[1] === '-' ? minutes : -minutes) * 60_000 + 0);
}

function ianaZone(token: string): TimeZone {
  // The first use of Intl loads several MiB of locale data.
  if (token === 'UTC') return new FixedZone(token, 0);
  try {
    const format = new Intl.DateTimeFormat('en-US', {
      timeZone: token,
      timeZoneName: 'longOffset',
      year: 'numeric',
    });
    const { timeZone: canonical } = format.resolvedOptions();
    if (canonical === 'UTC') return new FixedZone(token, 0);
    return new IntlZone(token, format);
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
    throw invalidOperation(
      'invalid timezone',
      `'${token}' is neither an IANA time zone nor of the form UTC-8 or +08:00`,
    );
  }
}

class FixedZone implements TimeZone {
  readonly name: string;
  readonly #offset: number;

  constructor(name: string, offset: number) {
    this.name = name;
    this.#offset = offset;
  }

  offsetMs(): number {
    return this.#offset;
  }
}

interface Slot {
  readonly start: number;
  /** The first instant with the offset `after`, or the slot's end if there is no transition. */
  readonly transitionAt: number;
  readonly before: number;
  readonly after: number;
}

class IntlZone implements TimeZone {
  readonly name: string;
  readonly #format: Intl.DateTimeFormat;
  readonly #slots = new BoundedCache<number, Slot>(MAX_SLOTS);
  #last: Slot = { start: NaN, transitionAt: NaN, before: 0, after: 0 };
  /** Converting a local time looks a day ahead, so it can alternate between two slots. */
  #beforeLast: Slot = this.#last;

  constructor(name: string, format: Intl.DateTimeFormat) {
    this.name = name;
    this.#format = format;
  }

  offsetMs(epochMs: number): number {
    let slot = this.#last;
    if (!(epochMs >= slot.start && epochMs < slot.start + SLOT_MS)) {
      slot = this.#slotOf(Math.floor(epochMs / SLOT_MS));
      this.#beforeLast = this.#last;
      this.#last = slot;
    }
    return epochMs < slot.transitionAt ? slot.before : slot.after;
  }

  #slotOf(index: number): Slot {
    const start = index * SLOT_MS;
    const known = this.#beforeLast.start === start ? this.#beforeLast : this.#slots.get(index);
    if (known !== undefined) return known;
    const before = this.#intlOffsetMs(start);
    const after = this.#intlOffsetMs(start + SLOT_MS);
    let low = start;
    let high = start + SLOT_MS;
    if (before === after) low = high;
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (this.#intlOffsetMs(middle) === before) low = middle;
      else high = middle;
    }
    const slot: Slot = { start, transitionAt: high, before, after };
    this.#slots.set(index, slot);
    return slot;
  }

  /** Gets the offset from Intl, which formats it as `GMT+08:00` or `GMT-04:56:02`. */
  #intlOffsetMs(epochMs: number): number {
    const instant = Math.max(-MAX_INTL_MS, Math.min(MAX_INTL_MS, epochMs));
    const match = /GMT(?:([+-])(\d\d):(\d\d)(?::(\d\d))?)?/.exec(this.#format.format(instant));
    if (match === null || match[1] === undefined) return 0;
    const seconds = Number(match[2]) * 3600 + Number(match[3]) * 60 + Number(match[4] ?? 0);
    return (match[1] === '-' ? -seconds : seconds) * 1000;
  }
}

/** The instant at which the zone's day that contains `epochMs` begins. */
export function startOfDayMs(zone: TimeZone, epochMs: number): number {
  const local = epochMs + zone.offsetMs(epochMs);
  return localToUtcMs(zone, Math.floor(local / MS_PER_DAY) * MS_PER_DAY);
}
