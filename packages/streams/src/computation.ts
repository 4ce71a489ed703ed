import type { Batch, TaosError } from '@tdnode/common';
import { WHOLE_SOURCE } from '@tdnode/contracts';
import type { SelectStatement } from '@tdnode/sql';
import { withNeighbours } from './neighbours.ts';
import { withWindows, type Partition, type WindowRange } from './result-batch.ts';
import type { TableFailures } from './result-child-tables.ts';
import type { Results } from './result-table.ts';
import type { RollupSources } from './rollup-sources.ts';
import { firstPiece, type Piece } from './schedule.ts';
import { inSelects, type Members, type SourcePartitions } from './source-partitions.ts';
import type { TimeSlice } from './stream-reads.ts';
import { WINDOW_SEARCH_ERRORS, asValueError, describeValueError, halves } from './value-errors.ts';

/**
 * After this many failed selects, the error is taken to affect more than a few tables, and the
 * whole query fails.
 */
const ERRORS_MAX = 2000;

/** The members of a `BoundQuery` that a `Computation` uses. */
interface Query {
  readonly parts: { readonly sources: RollupSources | undefined };
  readonly partitions: SourcePartitions;
  read(select: SelectStatement, slice: TimeSlice): AsyncGenerator<Batch>;
  partitionsOf(batch: Batch, range: WindowRange): Partition[];
}

/**
 * Computes a range of interval windows. If a value makes the select fail, as with an overflow, it
 * bisects first the partitions and then the windows. Only the windows with such a value are left
 * without a result.
 */
export class Computation {
  readonly piece: Piece;
  /** By partition, or for `WHOLE_SOURCE` if no condition can tell the partitions apart. */
  readonly failures: TableFailures = new Map();
  readonly #query: Query;
  readonly #slice: TimeSlice;
  readonly #only: ReadonlySet<string> | undefined;
  readonly #failed = new Map<string, WindowRange[]>();
  /**
   * The start of the last window yielded for each partition. A select can fail after returning some
   * windows, and the retries must not yield those again. Windows arrive in ascending order.
   */
  readonly #yielded = new Map<string, number>();
  #members: Members | undefined;
  #errors = 0;

  /** If `only` is given, the results of other partitions may be left out. */
  constructor(query: Query, piece: Piece, slice: TimeSlice, only?: ReadonlySet<string>) {
    this.#query = query;
    this.piece = piece;
    this.#slice = slice;
    this.#only = only;
  }

  /** Yields each result once. Throws TaosError. */
  async *results(): AsyncGenerator<Results> {
    // A rollup needs no search for failing values: it has no expressions, and stores a sum that
    // overflows as NULL.
    if (this.#query.parts.sources !== undefined) yield* this.#select(this.piece, undefined);
    else if (this.#only === undefined) yield* this.#attempt(this.piece, undefined);
    else yield* this.#byPartitions(this.piece);
  }

  /** Whether a window lacks its result for an error, and not for lack of rows. */
  hasFailed(partition: string, start: number): boolean {
    const ranges = this.#failed.get(partition) ?? this.#failed.get(WHOLE_SOURCE) ?? [];
    return ranges.some(({ from, end }) => from <= start && start < end);
  }

  async *#byPartitions(piece: Piece): AsyncGenerator<Results> {
    this.#members = await this.#query.partitions.members(this.#slice);
    if (this.#members.size === 0) yield* this.#attempt(piece, undefined);
    const wanted = [...this.#members.keys()].filter((name) => this.#only?.has(name) ?? true);
    for (const some of inSelects(wanted)) yield* this.#attempt(piece, some);
  }

  async *#attempt(piece: Piece, only: readonly string[] | undefined): AsyncGenerator<Results> {
    try {
      for await (const { batch, partitions } of this.#select(piece, only))
        yield {
          batch,
          partitions: withWindows(batch, partitions, (start, name) =>
            this.#isFirstYield(name, start),
          ),
        };
    } catch (error) {
      if (++this.#errors > ERRORS_MAX) throw error;
      yield* this.#narrow(
        piece,
        only,
        await asValueError(error, this.#query.partitions, this.#slice),
      );
    }
  }

  async *#narrow(
    piece: Piece,
    only: readonly string[] | undefined,
    error: TaosError,
  ): AsyncGenerator<Results> {
    const { windows } = this.#query.partitions.parts.plan;
    const starts: number[] = [];
    for (let start = piece.from; start < piece.end; start = windows.next(start)) starts.push(start);
    if (this.#members === undefined) {
      yield* this.#byPartitions(piece);
    } else if (only !== undefined && only.length > 1) {
      for (const half of halves(only)) yield* this.#attempt(piece, half);
    } else if (starts.length > 1 && this.#errors < WINDOW_SEARCH_ERRORS) {
      for (const half of halves(starts))
        yield* this.#attempt(
          firstPiece(windows, { from: half[0]!, end: piece.end }, half.length),
          only,
        );
    } else {
      this.#fail(only?.[0] ?? WHOLE_SOURCE, piece, error);
    }
  }

  #fail(partition: string, piece: Piece, error: TaosError): void {
    const source = this.#query.partitions;
    const earlier = this.#failed.get(partition) ?? [];
    this.#failed.set(partition, [...earlier, piece]);
    if (earlier.length > 0) return;
    const windows = `${source.printTime(piece.from)} to ${source.printTime(piece.rowsEnd)}`;
    this.failures.set(partition, describeValueError(error, partition, windows));
  }

  async *#select(piece: Piece, only: readonly string[] | undefined): AsyncGenerator<Results> {
    const source = this.#query.partitions;
    const rows = { from: piece.from, end: piece.rowsEnd, only };
    const wanted = only && new Set(only);
    for (const read of await withNeighbours(source, rows, this.#slice)) {
      const select = source.parts.plan.selectOf(read.from, read.end);
      const restricted = source.restricted(select, read.only, this.#members);
      for await (const batch of this.#query.read(restricted, this.#slice)) {
        // Drop partitions that were not asked for. They appear if a table has changed its partition
        // since it was listed, and their results would cover only that table.
        const partitions = this.#query
          .partitionsOf(batch, piece)
          .filter(({ name }) => wanted?.has(name) ?? true);
        if (partitions.length > 0) yield { batch, partitions };
      }
    }
  }

  #isFirstYield(partition: string, start: number): boolean {
    if (start <= (this.#yielded.get(partition) ?? -Infinity)) return false;
    this.#yielded.set(partition, start);
    return true;
  }
}
