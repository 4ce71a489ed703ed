/**
 * The names of a pivot's columns. One that is too long loses its middle, since paths such as
 * `Plant1.Line4.….Temperature` differ near their end, and the alias of an aggregate follows that.
 */
import { countWork } from '@tdnode/common';
import { NAME_BYTES_MAX, shortened } from './items.ts';

/** The work of trying a name; see `countWork`. */
const NAME_UNITS = 50;
const GAP = '...';
/** If both the values and the aggregate's name are long, each gets half. */
const HALF_BYTES = NAME_BYTES_MAX / 2;
/** The share of a cut name that comes from its start. */
const HEAD_SHARE = 1 / 3;
/** The bytes that are kept on both sides of the part in which names differ. */
const CONTEXT_BYTES = 8;

export interface ColumnName {
  readonly name: string;
  /** Set if the name is cut: what it would be if it had lost its end instead. */
  readonly cutAtEnd: string | undefined;
}

/** What the columns are named after. */
export interface NameParts {
  readonly keys: readonly string[];
  /** For each combination of values, the name of each. */
  readonly headings: readonly (readonly string[])[];
  /** The name of each aggregate; undefined if it adds nothing to the values. */
  readonly aggregates: readonly (string | undefined)[];
}

/** The names of the keys, and then of each heading's aggregates. */
export function pivotNames({ keys, headings, aggregates }: NameParts): ColumnName[] {
  const columns = keys.map((key) => [key]);
  for (const values of headings)
    for (const aggregate of aggregates)
      columns.push(aggregate === undefined ? [...values] : [...values, aggregate]);
  const unique = new UniqueNames();
  const allCutAtEnd = columns.map((parts) => {
    const wanted = parts.map((part) => shortened(part)).join('_');
    return unique.add((spareBytes) => shortened(wanted, spareBytes));
  });
  const isWhole = columns.map((parts, at) => allCutAtEnd[at]!.startsWith(parts.join('_')));
  if (isWhole.every(Boolean)) return allCutAtEnd.map((name) => ({ name, cutAtEnd: undefined }));

  const cut = [...cutApart(keys, NAME_BYTES_MAX), ...cutCells(headings, aggregates)];
  return allCutAtEnd.map((cutAtEnd, at) => {
    if (isWhole[at]!) return { name: cutAtEnd, cutAtEnd: undefined };
    // These stay reserved, so that a statement can be migrated from one kind of name to the other.
    const name = unique.add((spareBytes) => withoutMiddle(cut[at]!, NAME_BYTES_MAX - spareBytes));
    return { name, cutAtEnd };
  });
}

/** A name that fits for each aggregate of each heading. */
function cutCells(headings: NameParts['headings'], aggregates: NameParts['aggregates']): string[] {
  const wholes = headings.map((values) => values.join('_'));
  const longest = Math.max(0, ...wholes.map((whole) => Buffer.byteLength(whole)));
  const suffixBytes = Math.max(HALF_BYTES, NAME_BYTES_MAX - longest);
  const suffixes = cutApart(
    aggregates.map((one) => (one === undefined ? '' : `_${one}`)),
    suffixBytes,
  );
  const room = NAME_BYTES_MAX - Math.max(...suffixes.map((suffix) => Buffer.byteLength(suffix)));
  return cutApart(wholes, room).flatMap((heading) => suffixes.map((suffix) => heading + suffix));
}

/**
 * Cuts the names that exceed `room` bytes, normally by dropping their middles. If that would make
 * two of them equal, the start and the end that all long names share are dropped first.
 */
function cutApart(names: readonly string[], room: number): string[] {
  const isLong = (name: string): boolean => Buffer.byteLength(name) > room;
  const long = [...new Set(names.filter(isLong))];
  const areApart = new Set(long.map((name) => withoutMiddle(name, room))).size === long.length;
  if (areApart) return names.map((name) => withoutMiddle(name, room));
  const encoded = long.map((name) => Buffer.from(name));
  const head = Math.max(0, sharedBytes(encoded) - CONTEXT_BYTES);
  const tail = Math.max(0, sharedBytes(encoded.map((bytes) => bytes.toReversed())) - CONTEXT_BYTES);
  return names.map((name) => (isLong(name) ? withoutEnds(name, head, tail, room) : name));
}

/** The length of the start that all have in common. */
function sharedBytes([first, ...others]: readonly Uint8Array[]): number {
  let length = 0;
  while (length < first!.length && others.every((one) => one[length] === first![length])) length++;
  return length;
}

/** Drops up to `head` bytes of a name's start and `tail` of its end, and then its middle, until it fits. */
function withoutEnds(name: string, head: number, tail: number, room: number): string {
  const bytes = Buffer.from(name);
  const excess = bytes.length - room;
  const from = head > GAP.length ? Math.min(head, excess + GAP.length) : 0;
  const left = from === 0 ? excess : excess + GAP.length - from;
  const dropped = left > 0 && tail > GAP.length ? Math.min(tail, left + GAP.length) : 0;
  const to = Math.max(from, bytes.length - dropped);
  const kept = (from > 0 ? GAP : '') + textBetween(bytes, from, to) + (dropped > 0 ? GAP : '');
  return withoutMiddle(kept, room);
}

function withoutMiddle(name: string, room: number): string {
  countWork(name.length);
  const bytes = Buffer.from(name);
  if (bytes.length <= room) return name;
  const head = Math.floor((room - GAP.length) * HEAD_SHARE);
  const tail = room - GAP.length - head;
  return textBetween(bytes, 0, head) + GAP + textBetween(bytes, bytes.length - tail, bytes.length);
}

/** The whole characters within a range of bytes. */
function textBetween(bytes: Buffer, from: number, to: number): string {
  const isInside = (at: number): boolean => ((bytes[at] ?? 0) & 0xc0) === 0x80;
  let [start, end] = [from, to];
  while (isInside(start)) start++;
  while (isInside(end)) end--;
  return bytes.toString('utf8', start, end);
}

/** Adds `_1`, `_2` and so on to names that repeat. Case is ignored, as unquoted names ignore it. */
class UniqueNames {
  /** By a name in lower case: the last number that was added to it. */
  readonly #taken = new Map<string, number>();

  /**
   * Returns a unique name. `fitted` gives the wanted name, cut to leave `spareBytes` for a suffix.
   */
  add(fitted: (spareBytes: number) => string): string {
    let name = fitted(0);
    const base = name.toLowerCase();
    while (this.#taken.has(name.toLowerCase())) {
      countWork(NAME_UNITS);
      const number = this.#taken.get(base)! + 1;
      this.#taken.set(base, number);
      const suffix = `_${number}`;
      name = fitted(suffix.length) + suffix;
    }
    this.#taken.set(name.toLowerCase(), 0);
    return name;
  }
}

/** The warning for a select whose result has columns with cut names; undefined if it has none. */
export function cutNamesWarning(
  columns: readonly { readonly name: string }[],
  cutNames: ReadonlySet<string>,
): string | undefined {
  const cut = columns.find(({ name }) => cutNames.has(name));
  if (cut === undefined) return undefined;
  return `the pivot has cut column names to ${NAME_BYTES_MAX} bytes, as in ${cut.name}; to choose them, list the values with aliases, or pivot on a shorter part of the values`;
}
