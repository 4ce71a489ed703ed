import { assert, type CodedColumn, type Vector } from '@tdnode/common';
import type { Condition, Program, ScanColumn } from '@tdnode/contracts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { filterOfTable } from '../../operators/tag-filter.ts';
import { takeRows } from '../../operators/vectors.ts';
import { attempt, type ProgramInputs } from '../../scalar/evaluate.ts';
import { onlyTextColumn, storedColumns } from '../../scalar/program.ts';
import type { Failures } from '../../scalar/scalar-function.ts';
import type {
  BlockCursor,
  ColumnStats,
  Scan,
  ScanBlock,
  ScanSpec,
  ScanTable,
  TextTest,
  ValueRange,
} from '../../scan.ts';
import { ForwardingScan } from './forwarding-scan.ts';

/**
 * Wraps a scan so that it also serves computed columns; returns it unchanged if there are none. A
 * fragment's filter, groups, functions and outputs can thus read expressions like stored columns. A
 * computed column is evaluated at most once per block, on first use. A row for which it fails is an
 * error only if it is in the time range and passes the filter.
 */
export function withComputed(
  scan: Scan,
  columns: readonly ScanColumn[],
  filter: Condition | undefined,
): Scan {
  return columns.some(({ program }) => program !== undefined)
    ? new ComputingScan(scan, columns, filter)
    : scan;
}

class ComputingScan extends ForwardingScan {
  readonly #programs: ReadonlyMap<number, Program>;
  /** The stored columns that must be read. */
  readonly #stored: Pick<ScanSpec, 'colIds' | 'columns'>;
  readonly #columns: readonly ScanColumn[];
  readonly #filter: Condition | undefined;

  constructor(scan: Scan, columns: readonly ScanColumn[], filter: Condition | undefined) {
    super(scan);
    this.#columns = columns;
    this.#filter = filter;
    const stored = storedColumns(columns);
    this.#stored = { colIds: stored.map(({ colId }) => colId), columns: stored };
    this.#programs = new Map(
      columns.flatMap(({ colId, program }) => (program === undefined ? [] : [[colId, program]])),
    );
  }

  override open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const { colIds: stored, columns } = this.#stored;
    const cursor = this.scan.open(table, {
      ...spec,
      colIds: stored,
      columns,
      nullsOnly: undefined,
    });
    return {
      next: () => {
        const block = cursor.next();
        if (block === undefined) return undefined;
        return new ComputedBlock(block, {
          table,
          stored,
          spec,
          programs: this.#programs,
          columns: this.#columns,
          filter: this.#filter,
        });
      },
      close: () => cursor.close(),
    };
  }
}

interface BlockContext {
  readonly table: ScanTable;
  /** The column ids of the underlying block. */
  readonly stored: readonly number[];
  readonly spec: ScanSpec;
  readonly programs: ReadonlyMap<number, Program>;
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

class ComputedBlock implements ScanBlock {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly #block: ScanBlock;
  readonly #context: BlockContext;
  readonly #computed: Vector[] = [];
  /** Null for a column that cannot be computed on a dictionary. */
  readonly #coded: (CodedColumn | null)[] = [];

  constructor(block: ScanBlock, context: BlockContext) {
    this.rows = block.rows;
    this.tsFirst = block.tsFirst;
    this.tsLast = block.tsLast;
    this.#block = block;
    this.#context = context;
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
    if (program === undefined) return this.#stored(colId);
    if (this.#computed[i] !== undefined) return this.#computed[i];
    const coded = this.coded(i);
    return (this.#computed[i] =
      coded === undefined
        ? this.#compute(colId, program)
        : takeRows(coded.values, coded.codes.subarray(0, this.rows)));
  }

  coded(i: number): CodedColumn | undefined {
    const program = this.#context.programs.get(this.#context.spec.colIds[i]!);
    if (program === undefined) return this.#block.coded?.(this.#storedAt(i));
    if (this.#coded[i] === undefined) this.#coded[i] = this.#computeCoded(program) ?? null;
    return this.#coded[i] ?? undefined;
  }

  /** Evaluates a function of one coded column once for each of its values. */
  #computeCoded(program: Program): CodedColumn | undefined {
    const colId = onlyTextColumn(program);
    const input =
      colId === undefined ? undefined : this.#block.coded?.(this.#context.stored.indexOf(colId));
    if (input === undefined || input.size > this.rows) return undefined;
    const { vector, failures } = attempt(
      program,
      this.#inputs(() => input.values),
      0,
      input.size,
    );
    // Only the rows can tell whether a failure matters.
    return failures === undefined ? { ...input, values: vector } : undefined;
  }

  #inputs(column: ProgramInputs['column']): ProgramInputs {
    const { table } = this.#context;
    return {
      column,
      time: () => this.#block.ts(),
      tag: (tag) => table.tag(tag),
      tableName: table.name,
    };
  }

  #compute(colId: number, program: Program): Vector {
    const { vector, failures } = attempt(
      program,
      this.#inputs((input) => this.#stored(input)),
      0,
      this.rows,
    );
    if (failures !== undefined) this.#checkUnreached(colId, failures);
    return vector;
  }

  /** Throws the failure of the first row that reaches the column. */
  #checkUnreached(colId: number, failures: Failures): void {
    const { table, spec, columns, filter: whole } = this.#context;
    const colIds = columns.map((column) => column.colId);
    const filter = whole && withoutColumn(whole, colIds.indexOf(colId));
    const condition = filterOfTable(filter, table);
    if (condition === false) return;
    const { from, count, selection } = new BlockRowsFinder(
      { columns, from: spec.from, to: spec.to },
      condition === true ? undefined : condition,
    ).find(
      new ComputedBlock(this.#block, {
        ...this.#context,
        spec: { ...spec, colIds, columns },
        filter,
      }),
    );
    for (let i = 0; i < count; i++) {
      const failure = failures[selection === undefined ? from + i : selection[i]!];
      if (failure !== undefined) throw failure();
    }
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
    const at = this.#storedAt(i);
    return at >= 0 && this.#block.test?.(at, range, bits) === true;
  }

  lacks(i: number, text: Uint8Array): boolean {
    const at = this.#storedAt(i);
    return at >= 0 && this.#block.lacks?.(at, text) === true;
  }

  mark(i: number, isWanted: TextTest, mask: Uint8Array): boolean {
    const at = this.#storedAt(i);
    return at >= 0 && this.#block.mark?.(at, isWanted, mask) === true;
  }

  /** The position of column `i` in the underlying block; -1 if it is computed. */
  #storedAt(i: number): number {
    return this.#context.stored.indexOf(this.#context.spec.colIds[i]!);
  }

  #stored(colId: number): Vector {
    const at = this.#context.stored.indexOf(colId);
    assert(at >= 0, 'a program reads columns that were asked for');
    return this.#block.column(at);
  }
}
