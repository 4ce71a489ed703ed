/**
 * Turns the partial states that an aggregate's fragments send into its result.
 *
 * The states are merged in memory if they fit. Otherwise they are brought into the order of the
 * result, and merged a few slots at a time. Fragments may send them in that order; others go through
 * a sort, which spills to disk. Ordered states that are complete skip the merge. The large sets
 * of distinct aggregates go to disk first. If the order of the result is free, many states are
 * divided by hash instead, and merged a partition at a time.
 */
import { MAX_BATCH_ROWS, batchRows, decodeBatch, type Batch, type SqlType } from '@tdnode/common';
import { Distinct } from '../../functions/distinct.ts';
import { findFunction } from '../../functions/table.ts';
import { sliceBatch } from '../../operators/vectors.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import type { AggregateMerge } from '../../physical/nodes.ts';
import { mergeInOrder } from '../../sort/merge-in-order.ts';
import { RowOrder } from '../../sort/row-order.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import { resultOfComplete } from './complete-states.ts';
import { AggregateMerger, ROWS_PER_STEP, linkMethodOf } from './merge-aggregate.ts';
import { resultOfOneBatch } from './one-batch.ts';
import { partialBatches } from '../aggregate/partials.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { partialTypes, slotKeys, sortPartials } from './sort-partials.ts';
import { PARTITIONS, StatePartitions } from './state-partitions.ts';
import { SpilledSets } from '../rows/spilled-sets.ts';
import {
  BUDGET_PER_MERGED_ROW,
  MAX_PARTITION_DEPTH,
  MAX_UNPARTITIONED_SLOTS,
  MIN_PARTITIONED_SLOTS,
  SHARE_OF_ORDERED_SLOTS,
  SHARE_OF_SLOTS,
  SLOTS_AT_ONCE,
  STATE_BYTES_AT_ONCE,
} from '../../tuning/thresholds.ts';

type Host = Omit<RunningHost, 'open'>;
type Stream = AsyncIterator<Uint8Array>;
type Step = IteratorResult<Uint8Array>;

/** `started` has the first step of each stream. */
export async function* mergePartials(
  merge: AggregateMerge,
  columns: readonly PlanColumn[],
  streams: readonly Stream[],
  started: readonly Promise<Step>[],
  host: Host,
): AsyncGenerator<Batch> {
  const ordered: Source[] = [];
  const others: Source[] = [];
  for (const [i, stream] of streams.entries()) {
    const first = await started[i]!;
    if (first.done === true) continue;
    const batch = decodeBatch(first.value);
    const second = batch.rows === 0 || streams.length === 1 ? await stream.next() : undefined;
    // An ordered stream may have no states at all.
    if (batch.rows === 0 && second?.done === true) continue;
    const direct = second?.done === true ? resultOfOneBatch(merge, first.value) : undefined;
    if (direct !== undefined) return yield* direct;
    const read = second?.done === false ? [batch, decodeBatch(second.value)] : [batch];
    if (batch.rows === 0) ordered.push({ read: read.slice(1), stream });
    else others.push({ read, stream });
  }
  if (ordered.length === 0) return yield* mergeStates(merge, columns, batchesOf(others), host);
  const merging = new Merging(merge, columns, host);
  try {
    yield* merging.ofOrdered(inOrder(ordered, others, merge, host));
  } finally {
    merging.close();
  }
}

/** The result of states in any order. `depth` counts how often they were divided into partitions. */
export async function* mergeStates(
  merge: AggregateMerge,
  columns: readonly PlanColumn[],
  states: AsyncGenerator<Batch>,
  host: Host,
  depth = 0,
): AsyncGenerator<Batch> {
  const merging = new Merging(merge, columns, host);
  try {
    yield* merging.ofAny(states, depth);
  } finally {
    merging.close();
  }
}

/** The states of all sources in the order of the result, which those of `ordered` have already. */
async function* inOrder(
  ordered: readonly Source[],
  others: readonly Source[],
  merge: AggregateMerge,
  host: Host,
): AsyncGenerator<Batch> {
  // Fragments send windows in order only if there are very many, so the merge should leave the
  // thread that serves requests.
  if (merge.shape.window !== undefined) host.expect?.(Infinity);
  const types = partialTypes(merge.shape, ordered[0]!.read[0]!);
  const sources = ordered.map((source) => batchesOf([source]));
  if (others.length > 0) sources.push(sortPartials(batchesOf(others), merge, types, host));
  const output = { types, size: batchRows(types.length), pause: host.pause };
  try {
    yield* sources.length === 1
      ? sources[0]!
      : mergeInOrder(sources, new RowOrder(slotKeys(merge)), output);
  } finally {
    for (const source of sources) void source.return(undefined);
  }
}

/** A stream, and the batches that have been read from it already. */
interface Source {
  readonly read: Batch[];
  readonly stream: Stream;
}

async function* batchesOf(sources: readonly Source[]): AsyncGenerator<Batch> {
  for (const { read, stream } of sources) {
    for (let batch = read.shift(); batch !== undefined; batch = read.shift()) yield batch;
    for (let step = await stream.next(); step.done !== true; step = await stream.next())
      yield decodeBatch(step.value);
  }
}

async function* sliced(batches: AsyncIterable<Batch>, rows: number): AsyncGenerator<Batch> {
  for await (const batch of batches)
    for (let from = 0; from < batch.rows; from += rows)
      yield sliceBatch(batch, from, Math.min(batch.rows, from + rows));
}

/** Pairs each batch that has rows with the next such. */
async function* withNext(
  batches: AsyncIterable<Batch>,
): AsyncGenerator<readonly [Batch, Batch | undefined]> {
  let held: Batch | undefined;
  for await (const batch of batches) {
    if (batch.rows === 0) continue;
    if (held !== undefined) yield [held, batch];
    held = batch;
  }
  if (held !== undefined) yield [held, undefined];
}

/** Runs the steps, and pauses between them when that is due. */
async function withPauses<Result>(
  steps: Generator<undefined, Result>,
  host: Host,
): Promise<Result> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    if (host.isDue()) await host.pause();
  }
}

class Merging {
  readonly #merge: AggregateMerge;
  readonly #columns: readonly PlanColumn[];
  readonly #host: Host;
  #merger: AggregateMerger;
  #sets: SpilledSets | undefined;
  /** Rows merged since the last pause. */
  #rows = 0;

  constructor(merge: AggregateMerge, columns: readonly PlanColumn[], host: Host) {
    this.#merge = merge;
    this.#columns = columns;
    this.#host = host;
    this.#merger = new AggregateMerger(merge, host.memory);
  }

  close(): void {
    this.#sets?.close();
  }

  /** The result of states in any order. */
  async *ofAny(input: AsyncGenerator<Batch>, depth: number): AsyncGenerator<Batch> {
    const host = this.#host;
    const partials = this.#withinBudget(input);
    for await (const batch of partials) {
      await this.#add(batch);
      const fits = this.#merger.reserve(host.memory.budgetBytes * SHARE_OF_SLOTS.value);
      if (depth < MAX_PARTITION_DEPTH.value && this.#needsPartitions(fits))
        return yield* this.#ofPartitions(partials, partialTypes(this.#merge.shape, batch), depth);
      if (fits) continue;
      // The states may have to spill, and that may be possible only on a merge thread.
      host.expect?.(Infinity);
      if (
        (await this.#spillSets()) &&
        this.#merger.reserve(host.memory.budgetBytes * SHARE_OF_SLOTS.value)
      )
        continue;
      if (host.newFile === undefined || this.#merger.groups.slots < 2) this.#merger.charge();
      else {
        const types = partialTypes(this.#merge.shape, batch);
        return yield* this.ofOrdered(
          sortPartials(this.#spilled(partials), this.#merge, types, host),
        );
      }
    }
    yield* this.#results();
  }

  #needsPartitions(fitsInMemory: boolean): boolean {
    // Spilled sets refer to the slots of this merge, so its states cannot be partitioned.
    if (this.#merge.order.isFree !== true || this.#sets?.isEmpty === false) return false;
    const { slots } = this.#merger.groups;
    if (fitsInMemory) return slots > MAX_UNPARTITIONED_SLOTS.value;
    return this.#host.newFile !== undefined && slots >= MIN_PARTITIONED_SLOTS.value;
  }

  /** The result of the states that have been merged and of the remaining ones, in no order. */
  async *#ofPartitions(
    rest: AsyncIterable<Batch>,
    types: readonly SqlType[],
    depth: number,
  ): AsyncGenerator<Batch> {
    const host = this.#host;
    // Partitions may have to spill, and that may be possible only on a merge thread.
    host.expect?.(Infinity);
    const partitions = new StatePartitions(types, slotKeys(this.#merge).length, depth, host);
    try {
      const merged = this.#merger;
      for (const batch of this.#takeStates()) await partitions.add(batch);
      merged.recycle();
      for await (const batch of rest) await partitions.add(batch);
      await partitions.seal();
      for (let partition = 0; partition < PARTITIONS; partition++)
        yield* mergeStates(this.#merge, this.#columns, partitions.read(partition), host, depth + 1);
    } finally {
      partitions.close();
    }
  }

  /** The result of states that are in its order. */
  async *ofOrdered(partials: AsyncIterable<Batch>): AsyncGenerator<Batch> {
    const keys = slotKeys(this.#merge);
    const together = new RowOrder(
      linksWindows(this.#merge) ? keys.slice(0, this.#merge.shape.groupBy.length) : keys,
    );
    const maxBytes = Math.min(
      STATE_BYTES_AT_ONCE.value,
      this.#host.memory.budgetBytes * SHARE_OF_ORDERED_SLOTS.value,
    );
    let last: Batch | undefined;
    let isFull = false;
    for await (const [batch, next] of withNext(this.#withinBudget(partials))) {
      const isApart =
        together.startsRun(last, batch, 0) &&
        (next === undefined || together.startsRun(batch, next, 0));
      const result = isApart ? resultOfComplete(this.#merge, batch) : undefined;
      if (result !== undefined && together.isDistinct(batch)) {
        if (this.#merger.groups.slots > 0) yield* this.#takeResults();
        yield result;
        last = batch;
        isFull = false;
        if (this.#host.isDue()) await this.#host.pause();
        continue;
      }
      let cut = 0;
      if (isFull) {
        while (cut < batch.rows && !together.startsRun(last, batch, cut)) cut++;
        if (cut > 0) await this.#add(sliceBatch(batch, 0, cut));
        if (cut < batch.rows) yield* this.#takeResults();
      }
      if (cut < batch.rows) await this.#add(sliceBatch(batch, cut, batch.rows));
      last = batch;
      if (this.#distinct.length > 0 && !this.#merger.reserve(Infinity)) await this.#spillSets();
      isFull = this.#merger.charge() > maxBytes || this.#merger.groups.slots >= SLOTS_AT_ONCE.value;
    }
    if (last === undefined || this.#merger.groups.slots > 0) yield* this.#results();
  }

  #withinBudget(partials: AsyncIterable<Batch>): AsyncIterable<Batch> {
    const rows = Math.ceil(this.#host.memory.budgetBytes / BUDGET_PER_MERGED_ROW.value);
    return rows < MAX_BATCH_ROWS ? sliced(partials, Math.max(1, rows)) : partials;
  }

  async #add(batch: Batch): Promise<void> {
    const { isDue, pause } = this.#host;
    for (const added of this.#merger.add(batch)) {
      this.#rows += added;
      if (this.#rows < ROWS_PER_STEP || !isDue()) continue;
      this.#rows = 0;
      await pause();
    }
    for (const distinct of this.#distinct) await withPauses(distinct.catchUp(), this.#host);
    if (this.#distinct.some(({ isFull }) => isFull)) await this.#spillSets();
  }

  get #distinct(): Distinct[] {
    return this.#merger.aggregators.filter((aggregator) => aggregator instanceof Distinct);
  }

  /**
   * Moves large sets to disk. Returns whether that freed more than half of the sets' memory, in
   * which case the slots may fit without spilling.
   */
  async #spillSets(): Promise<boolean> {
    if (this.#host.newFile === undefined) return false;
    this.#sets ??= new SpilledSets(this.#host);
    const freed = await withPauses(this.#sets.spill(this.#distinct), this.#host);
    return freed > this.#distinct.reduce((sum, aggregator) => sum + aggregator.heldBytes(), 0);
  }

  /** Yields the results of the states that have been merged, and gives back their memory. */
  async *#results(): AsyncGenerator<Batch> {
    const { isDue, pause } = this.#host;
    for (const distinct of this.#distinct) await withPauses(distinct.removeRepeats(), this.#host);
    if (this.#distinct.some(({ parts }) => parts.size > 0)) {
      // Spill the remaining sets too, to free memory for sorting the spilled values.
      await this.#spillSets();
      this.#merger.charge();
      await this.#sets!.finish(this.#distinct);
    }
    for (const batch of this.#merger.finish(this.#columns))
      if (batch !== undefined) yield batch;
      else if (isDue()) await pause();
    this.#merger.release();
    this.#merger.recycle();
  }

  async *#takeResults(): AsyncGenerator<Batch> {
    yield* this.#results();
    this.#restart();
  }

  /** Yields and forgets the states that have been merged, and then yields the remaining ones. */
  async *#spilled(rest: AsyncIterable<Batch>): AsyncGenerator<Batch> {
    yield* this.#takeStates();
    if (this.#sets!.isEmpty) return yield* rest;
    // A state with a large set would be too long a row for the sort.
    for await (const batch of rest) {
      await this.#add(batch);
      await this.#spillSets();
      yield* this.#takeStates();
    }
  }

  *#takeStates(): Generator<Batch> {
    yield* partialBatches(this.#merger, this.#merge.shape, true);
    this.#restart();
  }

  #restart(): void {
    this.#merger.release();
    this.#merger = new AggregateMerger(this.#merge, this.#host.memory);
  }
}

/** Whether the result of a window depends on the other windows of its group. */
function linksWindows({ shape: { window, functions } }: AggregateMerge): boolean {
  if (!isIntervalWindow(window)) return false;
  const method = linkMethodOf(windowCutter(window));
  return functions.some((call) => findFunction(call.name)!.create(call)[method] !== undefined);
}
