import { seededRandom } from '@tdnode/common';
import type { TableJob } from '../job.ts';
import type { CellPool } from './cell-pool.ts';
import { randomCells } from './random-cells.ts';

/** Ticks per millisecond, by precision. */
const TICKS_PER_MS = { ms: 1, us: 1000, ns: 1_000_000 } as const;

/**
 * Defines the values and timestamp of the n-th row of the m-th table. It is a pure function of the
 * seed, so runs with the same options write the same rows regardless of request order.
 */
export interface RowSource {
  /** One pool per column, or a single pool of whole rows from a sample file. */
  readonly pools: readonly CellPool[];
  /** Unix time of the first row. */
  readonly startMs: number;
  readonly ticksPerMs: number;
  readonly step: number;
  /** Percentage of rows (0 to 50) that are shifted back by up to `disorderRange` ticks. */
  readonly disorderRatio: number;
  readonly disorderRange: number;
  /** The index in pool `pool` at which table `table` starts. */
  offset(table: number, pool: number): number;
  /** Ticks by which a row is shifted back; 0 for rows that are in order. */
  lag(table: number, row: number): number;
}

/** Builds the row source of a job. `sample` holds the rows of its sample file. */
export function rowSource(
  job: TableJob,
  precision: 'ms' | 'us' | 'ns',
  { seed, sample }: { readonly seed: number; readonly sample: CellPool | undefined },
): RowSource {
  const random = seededRandom(seed);
  const pools =
    sample === undefined
      ? job.columns.map((column, i) => randomCells(column, i, random))
      : [sample];
  const { disorderRatio, disorderRange, startMs, timestampStep: step } = job;
  return {
    pools,
    startMs,
    ticksPerMs: TICKS_PER_MS[precision],
    step,
    disorderRatio,
    disorderRange,
    offset: (table, pool) => (sample === undefined ? hash3(seed, table, pool) : 0),
    lag(table, row) {
      const draw = hash3(seed ^ 0x5bd1e995, table, row);
      return draw % 100 < disorderRatio ? (Math.floor(draw / 100) % disorderRange) + 1 : 0;
    },
  };
}

/** Hashes three numbers to 31 bits, with the murmur3 finalizer. */
function hash3(a: number, b: number, c: number): number {
  let h = Math.imul(a ^ Math.imul(b, 0x9e3779b1) ^ Math.imul(c, 0x85ebca77), 0xc2b2ae3d);
  h = Math.imul(h ^ (h >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 1;
}
