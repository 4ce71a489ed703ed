import { expect } from 'vitest';
import type { Rows } from '../contents.ts';
import {
  DAY,
  lineOf,
  rowsOf,
  type Reference,
  type Row,
  type Span,
  type Table,
  type TableRow,
} from '../reference.ts';
import { licenceAt, type Licence, type Place } from '../rules.ts';
import { neighboursOf, partsOf, type Cutter, type Window } from '../windows.ts';
import { literal } from '../world.ts';
import type { Tally } from './observer.ts';

/** A comparison could fail if it refuses a result that is off by this. With 1, that could be an earlier result. */
const WRONG_BY = 0.37;

/** What a continuous query computes, in the reference's terms. */
export interface StreamMeaning {
  readonly by: 'tbname' | 'site' | 'nothing';
  readonly cut: Cutter;
  /** The length of an interval. Undefined for other windows. */
  readonly days?: number;
  /** NaN if the select fails. */
  readonly value: (window: Window, all: readonly Row[]) => number;
  readonly readsNeighbours?: boolean;
  /** Undefined if open windows are stored too. */
  readonly isClosed?: (window: Window, now: number, all: readonly Row[]) => boolean;
}

/** The result of one window of one partition. Undefined stands for no row. */
interface Slot {
  readonly partition: string;
  readonly start: number;
  /** If the partitions are tables, the first of those that have continued one another. */
  readonly founder: Table | undefined;
  /** All results that the select has had. */
  readonly earlier: Set<number | undefined>;
  /** The results of the parts of windows that begin here. A session, state or event window may be cut where a kept one begins. */
  readonly partial: Set<number>;
  /** The results that the select has had under the licence `whole`, since `kept` was set. */
  readonly whole: Set<number | undefined>;
  selected?: number | undefined;
  stored?: number | undefined;
  /** The result when no rule applied last, unless one has allowed it to change since. */
  kept?: number | undefined;
}

/** Compares the stored results of a continuous query with the reference, under the rules. */
export class StreamCheck {
  readonly #reference: Reference;
  readonly #meaning: StreamMeaning;
  readonly #slots = new Map<string, Slot>();

  constructor(reference: Reference, meaning: StreamMeaning) {
    this.#reference = reference;
    this.#meaning = meaning;
    reference.watchers.add(() => this.#notePassingResults());
  }

  /** Each row has a partition, a window's start and a result. */
  compare(stored: Rows): Tally {
    // These results are set aside.
    for (const [key, { partition, founder }] of this.#slots)
      if (founder !== this.#founderOf(partition)) this.#slots.delete(key);
    for (const slot of this.#slots.values()) slot.selected = slot.stored = undefined;
    this.#select();
    for (const [partition, start, value] of stored)
      this.#slotOf(String(partition), Number(start)).stored = Number(value);
    const tally = { compared: this.#slots.size, couldFail: 0 };
    const faults = [...this.#slots.values()].flatMap((slot) => {
      const allowed = allowedIn(slot, licenceAt(this.#placeOf(slot)));
      const isAllowed = (result?: number): boolean => allowed.some((one) => isClose(one, result));
      if (!isAllowed((slot.stored ?? 0) + WRONG_BY)) tally.couldFail++;
      if (isAllowed(slot.stored)) return [];
      return `${slot.partition} at ${literal(slot.start)} has ${slot.stored} instead of ${allowed.map(String).join(' or ')}`;
    });
    if (faults.length > 0) expect.fail(faults.join('\n'));
    return tally;
  }

  /** Whether the last comparison has found a window whose select fails, in a source without losses. */
  get hasFailedWindow(): boolean {
    return (
      [...this.#slots.values()].some(({ selected }) => Number.isNaN(selected)) && this.#isWhole
    );
  }

  /** Whether it has found an interval that lacks the rows which a new tag value has brought. */
  get hasMovedRows(): boolean {
    const { by, days } = this.#meaning;
    const isStale = ({ selected, stored }: Slot): boolean => !isClose(selected, stored);
    return (
      by === 'site' &&
      days !== undefined &&
      this.#isWhole &&
      [...this.#slots.values()].some(isStale)
    );
  }

  /** Whether it has found a kept interval to which this row of a table belongs. */
  hasSkipped({ table, ts }: TableRow): boolean {
    const slot = this.#slots.get(`${this.#partitionOf(table)} ${ts - (ts % DAY)}`);
    return (
      slot?.kept !== undefined &&
      slot.selected !== undefined &&
      !isClose(slot.stored, slot.selected)
    );
  }

  get #isWhole(): boolean {
    const { marks, hasExpired } = this.#reference;
    return !hasExpired && [...marks].every(({ cause }) => cause === 'retag');
  }

  /** The query may have stored these results, and lost their rows, before the next comparison. */
  #notePassingResults(): void {
    this.#select();
    for (const slot of this.#slots.values()) slot.whole.add(slot.selected);
  }

  #select(): void {
    const { cut, value, isClosed, days } = this.#meaning;
    const { live, now, tickMs } = this.#reference;
    for (const partition of new Set(live.map((table) => this.#partitionOf(table)))) {
      const rows = this.#rowsIn(partition);
      for (const window of cut(rows)) {
        for (const part of days === undefined ? partsOf(window) : [])
          this.#slotOf(partition, part.from).partial.add(value(part, rows));
        if (isClosed?.(window, now, rows) === false) continue;
        const slot = this.#slotOf(partition, window.from);
        slot.selected = value({ ...window, tickMs }, rows);
        slot.earlier.add(slot.selected);
      }
    }
  }

  #placeOf({ partition, start, selected }: Slot): Place {
    const reference = this.#reference;
    const { by, days, readsNeighbours = false } = this.#meaning;
    const tables = this.#contributorsTo(partition);
    const marks = [...reference.marks].filter(
      ({ table }) => table === undefined || tables.includes(table),
    );
    const place = {
      reference,
      marks,
      site: by === 'site' ? partition : undefined,
      selectFails: Number.isNaN(selected),
    };
    if (days === undefined) {
      const windows = this.#reachOf(partition, start);
      const { before } = neighboursOf(windows, this.#rowsIn(partition));
      const from = readsNeighbours ? (before?.ts ?? -Infinity) : windows.from;
      return { ...place, interval: undefined, reach: { from, to: windows.to } };
    }
    const interval = { from: start, to: start + days * DAY - 1 };
    const { before, after } = neighboursOf(interval, this.#rowsIn(partition));
    const reach = { from: before?.ts ?? -Infinity, to: after?.ts ?? Infinity };
    return { ...place, interval, reach: readsNeighbours ? reach : undefined };
  }

  /** From the start of the window before a session, state or event window to the start of the one after it. */
  #reachOf(partition: string, start: number): Span {
    const slots = [...this.#slots.values()].filter((slot) => slot.partition === partition);
    const startsOf = (side: 'selected' | 'stored'): number[] =>
      slots.filter((slot) => slot[side] !== undefined).map((slot) => slot.start);
    const [selected, stored] = [startsOf('selected'), startsOf('stored')];
    const before = (starts: number[]): number => Math.max(...starts.filter((one) => one < start));
    const nextSelected = Math.min(...selected.filter((one) => one > start));
    // A kept result may cover several of the select's windows, so the wider bounds count.
    const from = Math.min(before(selected), before(stored));
    // A window's last rows may also belong to a kept result, which lasts until the next stored one.
    const to = Math.min(...stored.filter((one) => one >= nextSelected));
    if (selected.includes(start)) return { from, to };
    // A late row has joined this window to an earlier one. It stays if that one begins within a kept result.
    return { from: Math.max(...stored.filter((one) => one <= from)), to };
  }

  /** The tables whose rows a partition's results may include. */
  #contributorsTo(partition: string): Table[] {
    const { by } = this.#meaning;
    // A query cannot tell whether a table without a closed window has left results to the next of its name.
    if (by === 'tbname' && this.#meaning.days === undefined)
      return this.#reference.tables.filter(({ name }) => name === partition);
    if (by === 'tbname') return lineOf(this.#reference.lastNamed(partition));
    return this.#reference.tables.filter(({ sites }) => by === 'nothing' || sites.has(partition));
  }

  #founderOf(partition: string): Table | undefined {
    return this.#meaning.by === 'tbname'
      ? lineOf(this.#reference.lastNamed(partition)).at(-1)
      : undefined;
  }

  #partitionOf({ name, site }: Table): string {
    return { tbname: name, site, nothing: 'all' }[this.#meaning.by];
  }

  #rowsIn(partition: string): Row[] {
    return rowsOf(this.#reference.live.filter((table) => this.#partitionOf(table) === partition));
  }

  #slotOf(partition: string, start: number): Slot {
    const key = `${partition} ${start}`;
    const slot = this.#slots.get(key) ?? {
      partition,
      start,
      founder: this.#founderOf(partition),
      earlier: new Set([undefined]),
      partial: new Set<number>(),
      whole: new Set<number | undefined>(),
    };
    this.#slots.set(key, slot);
    return slot;
  }
}

function allowedIn(slot: Slot, licence: Licence | undefined): (number | undefined)[] {
  if (licence === undefined) {
    slot.kept = slot.selected;
    slot.whole.clear();
    return [slot.kept];
  }
  if (licence === 'whole') slot.whole.add(slot.selected);
  else if (licence !== 'kept') slot.kept = undefined;
  if (slot.kept !== undefined) return [slot.kept, ...slot.whole];
  return licence === 'partial' ? [...slot.earlier, ...slot.partial] : [...slot.earlier];
}

function isClose(a: number | undefined, b: number | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return Math.abs(a - b) <= 1e-6 + 1e-12 * Math.abs(a);
}
