/**
 * Makes the groups of an aggregate that is split into parts appear in the same order as they would
 * without parts. For that, each partial state says where its group first appeared.
 */
import {
  SqlType,
  decodeBatch,
  encodeBatch,
  f64Vector,
  type Batch,
  type Claim,
  type Precision,
  type Vector,
} from '@tdnode/common';
import type { PartialAggregate } from '@tdnode/contracts';
import { grown, grownInts } from '../../functions/aggregator.ts';
import { NO_DOUBLES, NO_INTS } from '../../functions/short-arrays.ts';
import { KeyTable } from '../../operators/key-table.ts';
import { takeRows } from '../../operators/vectors.ts';
import { keyPositionsOf } from '../../physical/aggregate-shape.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { partialTypes } from '../merge/sort-partials.ts';
import { followedBy } from '../rows/partitions.ts';
import { sortRows } from '../rows/sort-rows.ts';
import { timesOf } from '../rows/time-order.ts';

/** Finds the first row of each group: the earliest, if the aggregate has a time, and the first to arrive among those. */
export class FirstRows {
  readonly #aggregate: PartialAggregate;
  readonly #firstOf: readonly number[];
  readonly #types: readonly SqlType[];
  readonly #host: RunningHost;
  readonly #claim: Claim;
  readonly #groups: KeyTable;
  /** The distinct values that the groups' first rows have in the columns `firstOf`. */
  readonly #values: KeyTable;
  /** By group: the row's time, its number in the input, and its entry in `#values`. */
  #times = NO_DOUBLES;
  #numbers = NO_DOUBLES;
  #entries = NO_INTS;
  #rows = 0;

  constructor(aggregate: PartialAggregate, columns: readonly PlanColumn[], host: RunningHost) {
    this.#aggregate = aggregate;
    this.#firstOf = aggregate.firstOf!;
    this.#types = this.#firstOf.map((at) => columns[at]!.type);
    this.#host = host;
    this.#claim = host.memory.claim();
    this.#groups = new KeyTable(aggregate.fragment.groupBy.length);
    this.#values = new KeyTable(this.#firstOf.length);
  }

  /** Passes on the aggregate's input. */
  async *watch(input: AsyncIterable<Batch>, precision: Precision): AsyncGenerator<Batch> {
    const { time } = this.#aggregate;
    for await (const batch of input) {
      this.#add(
        batch,
        time === undefined ? undefined : timesOf(batch.columns[time]!, batch.rows, precision),
      );
      const arrays = this.#times.byteLength + this.#numbers.byteLength + this.#entries.byteLength;
      this.#claim.set(this.#groups.byteSize + this.#values.byteSize + arrays);
      yield batch;
    }
  }

  /** The states in the order of their first rows, each followed by that row's time and its columns `firstOf`. */
  async *inOrder(encoded: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const states = this.#extended(encoded);
    try {
      const first = await states.next();
      if (first.done === true) return;
      const own = partialTypes(this.#aggregate.fragment, first.value);
      const sent = [...own, SqlType.DOUBLE, ...this.#types];
      const sorting = {
        keys: [own.length, sent.length].map((column) => ({ column, descending: false })),
        types: [...sent, SqlType.DOUBLE],
        shown: sent.map((_, at) => at),
        limit: undefined,
      };
      for await (const batch of sortRows(followedBy([first.value], states), sorting, this.#host))
        yield encodeBatch(batch);
    } finally {
      await states.return(undefined);
    }
  }

  #add({ rows, columns }: Batch, times: Float64Array | undefined): void {
    const keys = keyPositionsOf(this.#aggregate).map((at) => columns[at]!);
    const values = this.#firstOf.map((at) => columns[at]!);
    const groups = new Int32Array(rows);
    this.#groups.groupAll(keys, 0, rows, groups);
    const { count } = this.#groups;
    const earliest = (this.#times = grown(this.#times, count, NaN));
    this.#numbers = grown(this.#numbers, count, 0);
    this.#entries = grownInts(this.#entries, count);
    for (let row = 0; row < rows; row++) {
      const group = groups[row]!;
      const time = times === undefined ? 0 : times[row]!;
      // A new group has the time NaN.
      if (time >= earliest[group]!) continue;
      earliest[group] = time;
      this.#numbers[group] = this.#rows + row;
      this.#entries[group] = this.#values.groupAt(values, row);
    }
    this.#rows += rows;
  }

  /** Appends the time, the columns `firstOf` and the number of each state's first row so far. */
  async *#extended(encoded: AsyncIterable<Uint8Array>): AsyncGenerator<Batch> {
    for await (const bytes of encoded) {
      const { rows, columns } = decodeBatch(bytes);
      const groups = new Int32Array(rows);
      this.#groups.findAll(
        columns.slice(0, this.#aggregate.fragment.groupBy.length),
        0,
        rows,
        groups,
      );
      const entries = groups.map((group) => this.#entries[group]!);
      const values = this.#types.map((type, k) => this.#values.keyVector(entries, k, type));
      const byGroup = (data: Float64Array): Vector => takeRows(f64Vector(data, 0), groups);
      yield {
        rows,
        columns: [...columns, byGroup(this.#times), ...values, byGroup(this.#numbers)],
      };
    }
  }
}
