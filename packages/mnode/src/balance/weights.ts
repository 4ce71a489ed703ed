/** Turns measured loads into the weights that the planner evens out. */
import type { BalanceDatabase, VgroupLoad } from './input.ts';
import { sumOf } from './shares.ts';

/** The two measures of load. Each is evened out on its own, so one cannot hide the other. */
export interface Weight {
  readonly bytes: number;
  readonly writes: number;
}

/**
 * Bytes that are added to each database, and divided among its vgroups by their tables. A nearly
 * empty database is thus spread by its tables, and its first rows cause no moves.
 */
const ASSUMED_BYTES = 2 * 2 ** 20;

/**
 * A write rate that is added to the cluster, and divided among its vgroups by their size, so that a
 * trickle of writes causes no moves.
 */
const ASSUMED_ROWS_PER_SECOND = 300;

/** Returns the weights of one database's vgroups. */
export type Scale = (vgroups: readonly VgroupLoad[]) => Weight[];

/** Returns the scale for the databases of one cluster. */
export function scaleFor(databases: readonly BalanceDatabase[]): Scale {
  const sizes = databases.map(({ vgroups }) => sumOf(vgroups.map(({ bytes }) => bytes)));
  const totalBytes = sumOf(sizes) + Math.max(1, databases.length) * ASSUMED_BYTES;
  return (vgroups) => {
    const allTables = Math.max(1, sumOf(vgroups.map(({ tables }) => tables)));
    return vgroups.map((vgroup) => {
      const bytes = vgroup.bytes + (ASSUMED_BYTES * vgroup.tables) / allTables;
      const writes = vgroup.rowsPerSecond + (ASSUMED_ROWS_PER_SECOND * bytes) / totalBytes;
      return { bytes, writes };
    });
  };
}

export function totalOf(weights: readonly Weight[]): Weight {
  return {
    bytes: sumOf(weights.map(({ bytes }) => bytes)),
    writes: sumOf(weights.map(({ writes }) => writes)),
  };
}

export function scaled({ bytes, writes }: Weight, factor: number): Weight {
  return { bytes: bytes * factor, writes: writes * factor };
}

/** Returns the mean of a weight's two shares of a total. */
export function shareOf({ bytes, writes }: Weight, total: Weight): number {
  return total.bytes === 0 ? 0 : (bytes / total.bytes + writes / total.writes) / 2;
}
