import { assert, type CodedColumn, type TagValue, type Vector } from '@tdnode/common';
import type { Condition, Program, ScanColumn } from '@tdnode/contracts';
import { markCodes, markRange, wordsOf } from '@tdnode/kernels';
import { lowerBound, upperBound } from '../../functions/ranges.ts';
import { mayUseCodes, shortDictionaryOf } from '../../operators/codes.ts';
import { RowFilter } from '../../operators/filter.ts';
import { filterOfTable } from '../../operators/tag-filter.ts';
import type { Failures } from '../../scalar/scalar-function.ts';
import type { Temporaries } from '../../scalar/temporaries.ts';
import type { ColumnStats, ScanBlock, ScanSpec, ScanTable, ValueRange } from '../../scan.ts';
import type { BlockInputs, BlockPrograms } from './block-programs.ts';

/** The rows `[from, to)` of a block that the scan has asked of one table. */
export interface TableRows {
  readonly table: ScanTable;
  readonly from: number;
  readonly to: number;
}

/** What the blocks of one cursor share. */
export interface BlockContext {
  readonly table: ScanTable;
  /** The column ids of the underlying block. */
  readonly stored: readonly number[];
  readonly spec: ScanSpec;
  readonly programs: ReadonlyMap<number, Program>;
  readonly runner: BlockPrograms;
  /** Holds the borrowed memory in which the current block's computed columns lie. */
  readonly keeper: Temporaries | undefined;
  /** The fragment's columns, by whose positions the filter names them. */
  readonly columns: readonly ScanColumn[];
  readonly filter: Condition | undefined;
}

/** The condition with every test of this column taken as true. */
function withoutColumn(condition: Condition, index: number): Condition {
  if (condition.kind === 'and' || condition.kind === 'or')
    return { ...condition, parts: condition.parts.map((part) => withoutColumn(part, index)) };
  const operand = condition.kind === 'test' ? condition.operand : undefined;
  return operand?.source === 'column' && operand.index === index
    ? { kind: 'constant', value: true }
    : condition;
}

function rowsThatPass(condition: Condition, block: ScanBlock): Uint32Array {
  const filter = new RowFilter(condition);
  const count = filter.select(block, 0, block.rows);
  return filter.selection.subarray(0, count);
}

/** Throws the first failure among the rows `[from, to)`. With `passing`, only those rows count. */
function throwFirstFailure(
  failures: Failures,
  from: number,
  to: number,
  passing: Uint32Array | undefined,
): void {
  for (let row = from, at = 0; row < to; row++) {
    const failure = failures[row];
    if (failure === undefined) continue;
    if (passing === undefined) throw failure();
    while (at < passing.length && passing[at]! < row) at++;
    if (passing[at] === row) throw failure();
  }
}

/** The stored columns of a block, by their ids. */
class StoredInputs implements BlockInputs {
  readonly rows: number;
  readonly table: ScanTable;
  readonly hasCodes: boolean;
  readonly #block: ScanBlock;
  readonly #colIds: readonly number[];

  constructor(block: ScanBlock, { table, stored }: BlockContext) {
    this.rows = block.rows;
    this.table = table;
    this.hasCodes = mayUseCodes(block);
    this.#block = block;
    this.#colIds = stored;
  }

  get tableName(): string {
    return this.table.name;
  }

  column(colId: number): Vector {
    return this.#block.column(this.#positionOf(colId));
  }

  coded(colId: number): CodedColumn | undefined {
    return shortDictionaryOf(this.#block, this.#positionOf(colId));
  }

  time(): Float64Array {
    return this.#block.ts();
  }

  tag(colId: number): TagValue {
    return this.table.tag(colId);
  }

  #positionOf(colId: number): number {
    const at = this.#colIds.indexOf(colId);
    assert(at >= 0, 'a program reads columns that were asked for');
    return at;
  }
}

/** A stored block with computed columns, each of which is evaluated on first use. */
export class ComputedBlock implements ScanBlock {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly #block: ScanBlock;
  readonly #context: BlockContext;
  readonly #rowsOfTables: (() => TableRows[]) | undefined;
  readonly #inputs: BlockInputs;
  readonly #computed: Vector[] = [];
  /** Null for a column that cannot be computed on a dictionary. */
  readonly #coded: (CodedColumn | null)[] = [];

  /** `rowsOfTables` is for a block of many tables. */
  constructor(block: ScanBlock, context: BlockContext, rowsOfTables?: () => TableRows[]) {
    this.#rowsOfTables = rowsOfTables;
    this.rows = block.rows;
    this.tsFirst = block.tsFirst;
    this.tsLast = block.tsLast;
    this.#block = block;
    this.#context = context;
    this.#inputs = new StoredInputs(block, context);
  }

  get stride(): number {
    return this.#block.stride ?? 0;
  }

  ts(): Float64Array {
    return this.#block.ts();
  }

  column(i: number): Vector {
    const colId = this.#context.spec.colIds[i]!;
    const program = this.#context.programs.get(colId);
    if (program === undefined) return this.#inputs.column(colId);
    return (this.#computed[i] ??= this.#compute(colId, program));
  }

  coded(i: number): CodedColumn | undefined {
    const colId = this.#context.spec.colIds[i]!;
    const program = this.#context.programs.get(colId);
    if (program === undefined) return this.#block.coded?.(this.#storedAt(i));
    if (this.#coded[i] === undefined) this.#coded[i] = this.#computeCoded(colId, program) ?? null;
    return this.#coded[i] ?? undefined;
  }

  #compute(colId: number, program: Program): Vector {
    const { runner, keeper } = this.#context;
    const { vector, failures } = runner.rows(program, this.#inputs, keeper);
    if (failures !== undefined) this.#checkUnreached(colId, failures);
    return vector;
  }

  #computeCoded(colId: number, program: Program): CodedColumn | undefined {
    const result = this.#context.runner.coded(program, this.#inputs);
    if (result?.failures !== undefined) this.#checkUnreached(colId, result.failures);
    return result?.column;
  }

  /**
   * Throws if a row for which the column has failed is needed: that is, it lies in the time range
   * and passes the filter, with all tests of this column taken as true.
   */
  #checkUnreached(colId: number, failures: Failures): void {
    const { spec, columns, filter: whole } = this.#context;
    const colIds = columns.map((column) => column.colId);
    const filter = whole && withoutColumn(whole, colIds.indexOf(colId));
    const context = { ...this.#context, spec: { ...spec, colIds, columns }, filter };
    const block = new ComputedBlock(this.#block, context, this.#rowsOfTables);
    // The tables of a block nearly always have the same condition.
    const passingRows = new Map<Condition, Uint32Array>();
    for (const { table, from, to } of this.#rowsOfTables?.() ?? [this.#rowsInRange()]) {
      const condition = filterOfTable(filter, table);
      if (condition === false) continue;
      let passing = condition === true ? undefined : passingRows.get(condition);
      if (condition !== true && passing === undefined)
        passingRows.set(condition, (passing = rowsThatPass(condition, block)));
      throwFirstFailure(failures, from, to, passing);
    }
  }

  #rowsInRange(): TableRows {
    const { table, spec } = this.#context;
    const ts = this.ts();
    const from = lowerBound(ts, spec.from, 0, this.rows);
    return { table, from, to: Math.max(from, upperBound(ts, spec.to, 0, this.rows)) };
  }

  stats(i: number): ColumnStats | undefined {
    const colId = this.#context.spec.colIds[i]!;
    const program = this.#context.programs.get(colId);
    if (program === undefined) return this.#block.stats(this.#context.stored.indexOf(colId));
    const isTime = program.steps.length === 1 && program.steps[0]!.kind === 'time';
    if (!isTime || program.precision === 'ns') return undefined;
    const { tsFirst, tsLast } = this;
    return { nullCount: 0, sum: NaN, min: tsFirst, max: tsLast, first: tsFirst, last: tsLast };
  }

  test(i: number, range: ValueRange, bits: Int32Array): boolean {
    const { spec, programs, runner } = this.#context;
    const program = programs.get(spec.colIds[i]!);
    if (program === undefined) return this.#block.test?.(this.#storedAt(i), range, bits) === true;
    const coded = this.#inputs.hasCodes && runner.prefersCodes(program) ? this.coded(i) : undefined;
    if (coded?.values.kind !== 'f64') return false;
    const { values, size, codes } = coded;
    const passing = { bits: new Int32Array(wordsOf(size)), from: 0, to: size };
    markRange(values.data, range.low, range.high, passing);
    markCodes(codes, passing.bits, size, { bits, from: 0, to: this.rows });
    return true;
  }

  /** The position of column `i` in the underlying block, which must not be computed. */
  #storedAt(i: number): number {
    return this.#context.stored.indexOf(this.#context.spec.colIds[i]!);
  }
}
