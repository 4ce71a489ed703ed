/** Pure rules for when a database is spread and split by itself, and how far. */
import type { VgroupState } from '../sdb/db-state.ts';
import type { Demand, Measured } from './load-meter.ts';

const MIB = 2 ** 20;

/** From either of these on, a database is no longer small. */
const LARGE_BYTES = 256 * MIB;
const BUSY_ROWS_PER_SECOND = 1000;
export const SMALL_TEXT = `it is below ${LARGE_BYTES / MIB} MiB, and has not taken ${BUSY_ROWS_PER_SECOND} rows per second throughout the last minute`;

/** One more engine thread pays off for this much data, or this many rows per second. */
const BYTES_PER_ENGINE = 256 * MIB;
const ROWS_PER_SECOND_PER_ENGINE = 50_000;

/**
 * A database gets more than `FEW_VGROUPS` only if each has at least a quarter of the load that
 * justifies an engine thread.
 */
const FEW_VGROUPS = 16;
const VGROUPS_PER_ENGINE_LOAD = 4;

/** A side of a split is lopsided if it has over this many times the other side's load per table. */
const LOPSIDED_RATIO = 4;
/** A side is not lopsided if its whole load is at most this many times the other's. */
const DIVIDED_RATIO = 1.3;

export function isLarge({ bytes, sustainedRate }: Demand): boolean {
  return bytes >= LARGE_BYTES || sustainedRate >= BUSY_ROWS_PER_SECOND;
}

/**
 * Returns how many vgroups a large database should have at least and at most. `engines` is the
 * number of engine threads per replica, and `limit` that of `maxVgroupsPerDb`.
 */
export function vgroupRange(
  { bytes, sustainedRate }: Demand,
  { engines, limit }: { readonly engines: number; readonly limit: number },
): { readonly least: number; readonly most: number } {
  const load = Math.max(1, bytes / BYTES_PER_ENGINE, sustainedRate / ROWS_PER_SECOND_PER_ENGINE);
  // Doubling keeps the vgroups equal, and the splits rare.
  const wanted = 2 ** (Math.floor(Math.log2(load)) + 1);
  const most = Math.min(limit, Math.max(FEW_VGROUPS, Math.floor(load * VGROUPS_PER_ENGINE_LOAD)));
  return { least: Math.min(wanted, Math.floor(engines), most), most };
}

/**
 * Returns the vgroups whose last split has not divided their load. A few tables carry that load, so
 * another split would only move more idle tables away.
 */
export function lopsidedVgroups(
  vgroups: readonly Pick<VgroupState, 'vgId' | 'marks'>[],
  loads: readonly Measured[],
): Set<number> {
  const byId = new Map(vgroups.map(({ vgId }, i) => [vgId, loads[i]!]));
  const lopsided = vgroups.filter(({ marks }, i) => {
    const own = loads[i]!;
    const other = byId.get(marks.lastSplit === 0 ? marks.parent : marks.lastSplit);
    if (other === undefined) return false;
    const outweighs = (measure: 'bytes' | 'recentRowsPerSecond', floor: number): boolean =>
      own[measure] >= floor &&
      own[measure] > DIVIDED_RATIO * other[measure] &&
      own[measure] * other.tables > LOPSIDED_RATIO * other[measure] * own.tables;
    return outweighs('bytes', MIB) || outweighs('recentRowsPerSecond', 1);
  });
  return new Set(lopsided.map(({ vgId }) => vgId));
}
