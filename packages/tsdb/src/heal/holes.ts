/**
 * Geometry and encoding of holes: ranges of tables and times whose rows a store has lost to
 * corruption. Pure.
 */
import { type ByteReader, type ByteWriter } from '@tdnode/common';
import type { Hole, SegmentEntry, TimeRange } from '../manifest/manifest.ts';
import { unite } from '../time-ranges.ts';
import type { CorruptPart } from '../segment/verify.ts';

/** A range of tids and a time range, both inclusive. */
export type Region = Pick<Hole, 'tidFirst' | 'tidLast' | 'from' | 'to'>;

/** A file with more lost regions than this gets one hole that encloses them all. */
const HOLES_PER_FILE = 256;

/** Everything that a segment may contain. */
export function regionOf({ info }: SegmentEntry): Region {
  return { tidFirst: info.tidFirst, tidLast: info.tidLast, from: info.tsFirst, to: info.tsLast };
}

/** The regions that are lost with these pages and blocks. */
export function regionsOf(bad: readonly CorruptPart[]): Region[] {
  return bad
    .flatMap(({ parts }) => parts)
    .map(({ tidFirst, tidLast, tsFirst, tsLast }) => ({
      tidFirst,
      tidLast,
      from: tsFirst,
      to: tsLast,
    }));
}

/** The holes that losing these regions of a segment leaves. */
export function holesOf(
  { partition, seq, info }: SegmentEntry,
  lost: readonly Region[],
  { flushedVersion, isAccepted }: { readonly flushedVersion: number; readonly isAccepted: boolean },
): Hole[] {
  const version = info.maxVersion || flushedVersion; // 0 in a segment from another replica
  const regions = lost.length > HOLES_PER_FILE ? [lost.reduce(enclosing)] : lost;
  return regions.map((region) => ({ ...region, partition, seq, version, isAccepted }));
}

function enclosing(a: Region, b: Region): Region {
  return {
    tidFirst: Math.min(a.tidFirst, b.tidFirst),
    tidLast: Math.max(a.tidLast, b.tidLast),
    from: Math.min(a.from, b.from),
    to: Math.max(a.to, b.to),
  };
}

/** Whether the region contains any time of `range` for the table. */
export function touches(region: Region, tid: number, { from, to }: TimeRange): boolean {
  return tid >= region.tidFirst && tid <= region.tidLast && region.from <= to && region.to >= from;
}

/** Whether two regions have a table and a time in common. */
export function overlaps(a: Region, b: Region): boolean {
  return a.tidFirst <= b.tidLast && b.tidFirst <= a.tidLast && a.from <= b.to && b.from <= a.to;
}

/** Whether `inner` lies entirely within `outer`. */
export function contains(outer: Region, inner: Region): boolean {
  const hasTables = outer.tidFirst <= inner.tidFirst && outer.tidLast >= inner.tidLast;
  return hasTables && outer.from <= inner.from && outer.to >= inner.to;
}

/**
 * The parts of `holes` that lie in `others` too. A part is omitted if another one with at least its
 * version contains it, so repeated intersections do not grow the list.
 */
export function commonHoles(holes: readonly Hole[], others: readonly Region[]): Hole[] {
  let common: Hole[] = [];
  for (const hole of holes) {
    for (const other of others) {
      if (!overlaps(hole, other)) continue;
      const part = {
        ...hole,
        tidFirst: Math.max(hole.tidFirst, other.tidFirst),
        tidLast: Math.min(hole.tidLast, other.tidLast),
        from: Math.max(hole.from, other.from),
        to: Math.min(hole.to, other.to),
      };
      if (common.some((known) => covers(known, part))) continue;
      common = [...common.filter((known) => !covers(part, known)), part];
    }
  }
  return common;
}

function covers(outer: Hole, inner: Hole): boolean {
  return contains(outer, inner) && outer.version >= inner.version;
}

/** The time ranges that the regions cover for one table, ascending and disjoint. */
export function rangesOf(regions: readonly Region[], tid: number): TimeRange[] {
  const own = regions.filter(({ tidFirst, tidLast }) => tid >= tidFirst && tid <= tidLast);
  return unite(own);
}

/** Appends a `u32` count and the holes. */
export function writeHoles(writer: ByteWriter, holes: readonly Hole[]): void {
  writer.u32(holes.length);
  for (const { partition, seq, version, from, to, tidFirst, tidLast, isAccepted } of holes) {
    for (const number of [partition, seq, version, from, to]) writer.f64(number);
    writer.u32(tidFirst);
    writer.u32(tidLast);
    writer.u8(isAccepted ? 1 : 0);
  }
}

/** Reads what `writeHoles` wrote; the caller checks `reader.error`. */
export function readHoles(reader: ByteReader): Hole[] {
  const holes: Hole[] = [];
  for (let left = reader.u32(); left > 0 && reader.error === undefined; left--) {
    const [partition, seq, version] = [reader.f64(), reader.f64(), reader.f64()];
    const [from, to] = [reader.f64(), reader.f64()];
    const [tidFirst, tidLast] = [reader.u32(), reader.u32()];
    holes.push({
      partition,
      seq,
      version,
      from,
      to,
      tidFirst,
      tidLast,
      isAccepted: reader.u8() === 1,
    });
  }
  return holes;
}
