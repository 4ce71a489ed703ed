/**
 * The columns of an aggregate's answer, by row number: a row is a slot or, where a function has several entries a slot, an
 * entry.
 */
import { SqlType } from '@tdnode/common';
import type { TagValue, Vector } from '@tdnode/common';
import type { Aggregator } from '../functions/aggregator.ts';
import { valueOf } from '../functions/cells.ts';
import { evaluateArithmetic } from '../operators/arithmetic.ts';
import { ColumnBuilder } from '../operators/column-builder.ts';
import { RowFilter } from '../operators/filter.ts';
import { hasFixedPlaces, windowPart } from '../operators/window.ts';
import type { Condition, IntervalWindow, Window } from '../plan/fragment.ts';
import type { AggregateMerge, AggregateOutput, PlanColumn } from '../plan/metadata.ts';
import { evaluate } from '../scalar/evaluate.ts';
import type { ProgramInputs } from '../scalar/evaluate.ts';
import type { ScanBlock } from '../scan.ts';
import { compareKeys } from './key-column.ts';
import type { Groups } from './groups.ts';
import { ticksOf } from './ticks-of-answer.ts';

const encoder = new TextEncoder();

/** Columns of the answer, by row number. */
export class OutputSource {
  readonly #results: readonly Vector[];
  readonly #groups: Groups;
  readonly #companions: readonly TagValue[][];
  readonly #window: IntervalWindow | undefined;
  readonly #times: Float64Array | undefined;
  readonly #origins: Int32Array | undefined;
  /** Slot of each entry, where rows are entries. */
  readonly #entrySlots: Uint32Array | undefined;
  /** First entry of each slot. */
  readonly #firstEntry: Uint32Array | undefined;

  constructor(
    aggregators: readonly Aggregator[],
    groups: Groups,
    companions: readonly TagValue[][],
    sizes: {
      readonly slots: number;
      readonly companionOf: number;
      readonly window: Window | undefined;
    },
  ) {
    const { slots, window } = sizes;
    if (hasFixedPlaces(window)) this.#window = window;
    this.#results = aggregators.map((aggregator) => aggregator.result(slots));
    this.#groups = groups;
    this.#companions = companions;
    const selector = sizes.companionOf < 0 ? undefined : aggregators[sizes.companionOf];
    this.#times = selector?.times?.(slots);
    this.#origins = selector?.origins?.(slots);
    this.#entrySlots = aggregators[0]!.entrySlots?.(slots);
    if (this.#entrySlots !== undefined) {
      this.#firstEntry = new Uint32Array(slots + 1);
      for (const slot of this.#entrySlots) this.#firstEntry[slot + 1]!++;
      for (let slot = 0; slot < slots; slot++)
        this.#firstEntry[slot + 1]! += this.#firstEntry[slot]!;
    }
  }

  /** Which slots meet a condition on the results. */
  passing(condition: Condition, slots: number): Uint8Array {
    const passing = new Uint8Array(slots);
    const filter = new RowFilter(condition);
    const count = filter.select(this.#resultBlock(slots), 0, slots);
    for (let i = 0; i < count; i++) passing[filter.selection[i]!] = 1;
    return passing;
  }

  /** The results as a block, a row a slot. */
  #resultBlock(slots: number): ScanBlock {
    return {
      rows: slots,
      tsFirst: 0,
      tsLast: 0,
      ts: () => new Float64Array(slots),
      column: (i) => this.#results[i]!,
      stats: () => undefined,
    };
  }

  /** Adds the rows of a slot: itself, or its entries in order. */
  pushRows(slot: number, order: AggregateMerge['order'], into: number[]): void {
    if (this.#firstEntry === undefined) {
      into.push(slot);
      return;
    }
    const rows: number[] = [];
    for (let i = this.#firstEntry[slot]!; i < this.#firstEntry[slot + 1]!; i++) rows.push(i);
    const times = this.#times;
    const values = this.#results[0]!;
    const keys = order.entries;
    if (times !== undefined)
      rows.sort((a, b) => {
        for (let i = 0; i < keys.length; i++) {
          const { by, descending } = keys[i]!;
          const difference =
            by === 'time'
              ? times[a]! - times[b]!
              : compareKeys(valueOf(values, a), valueOf(values, b));
          if (difference !== 0) return descending ? -difference : difference;
        }
        return 0;
      });
    // One by one: there may be more than a call takes arguments.
    for (const row of rows) into.push(row);
  }

  /** The output's values in the listed rows. */
  column(output: AggregateOutput, column: PlanColumn, rows: Uint32Array): Vector {
    const builder = new ColumnBuilder(rows.length, column.type);
    switch (output.kind) {
      case 'function':
        builder.appendSelected(this.#results[output.index]!, rows, 0, rows.length);
        break;
      case 'arithmetic': {
        const inputs = this.#results.map((result) => selectNumbers(result, rows));
        const data = evaluateArithmetic(
          output.expression,
          (index) => inputs[index]!,
          0,
          rows.length,
        );
        return { kind: 'f64', data, nullCount: -1 };
      }
      case 'constant':
        builder.appendValue(
          typeof output.value === 'string' ? encoder.encode(output.value) : output.value,
          rows.length,
        );
        break;
      case 'computed':
        return this.#computed(output, rows);
      case 'window':
        if (output.part !== undefined && output.part !== 'start') {
          const partOf = windowPart(this.#window!, output.part);
          for (const row of rows)
            builder.appendNumber(partOf(this.#groups.slotWindow[this.#slotOf(row)]!));
          break;
        }
        for (const row of rows) builder.appendValue(this.#value(output, row), 1);
        break;
      case 'time':
      case 'group':
      case 'companion':
        for (const row of rows) builder.appendValue(this.#value(output, row), 1);
    }
    return builder.finish();
  }

  /** An expression of other outputs, evaluated over their values in the listed rows. */
  #computed(
    { program, operands }: Extract<AggregateOutput, { kind: 'computed' }>,
    rows: Uint32Array,
  ): Vector {
    const inputs: ProgramInputs = {
      column: (i) => {
        const { output, column } = operands[i]!;
        const vector = this.column(output, column, rows);
        // Programs count in ticks.
        const isStored = program.precision === 'ns' && column.type === SqlType.TIMESTAMP;
        return isStored ? ticksOf(vector, rows.length) : vector;
      },
      time: () => new Float64Array(rows.length),
      tag: () => null,
      tableName: '',
    };
    return evaluate(program, inputs, 0, rows.length);
  }

  #slotOf(row: number): number {
    return this.#entrySlots === undefined ? row : this.#entrySlots[row]!;
  }

  #value(
    output: Extract<AggregateOutput, { kind: 'window' | 'time' | 'group' | 'companion' }>,
    row: number,
  ): TagValue {
    const slot = this.#slotOf(row);
    switch (output.kind) {
      case 'window':
        return this.#groups.slotWindow[slot]!;
      case 'time':
        return this.#times?.[row] ?? null;
      case 'group':
        return this.#groups.key(this.#groups.slotGroup[slot]!, output.index);
      case 'companion':
        return this.#companions[this.#origins?.[row] ?? -1]?.[output.index] ?? null;
    }
  }
}

function selectNumbers(vector: Vector, rows: Uint32Array): Vector {
  const builder = new ColumnBuilder(rows.length, vector.kind === 'i64' && vector.unsigned ? 14 : 7);
  if (vector.kind !== 'str') builder.appendSelected(vector, rows, 0, rows.length);
  return builder.finish();
}
