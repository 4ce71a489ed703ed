import { assert, type CodedColumn, type TagValue, type Vector } from '@tdnode/common';
import type { Condition, Program, ScanColumn } from '@tdnode/contracts';
import { markCodes, markRange, wordsOf } from '@tdnode/kernels';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { mayUseCodes, shortDictionaryOf } from '../../operators/codes.ts';
import { filterOfTable } from '../../operators/tag-filter.ts';
import { storedColumns } from '../../scalar/program.ts';
import type { Failures } from '../../scalar/scalar-function.ts';
import { Temporaries } from '../../scalar/temporaries.ts';
import type {
  BlockCursor,
  ColumnStats,
  Scan,
  ScanBlock,
  ScanSpec,
  ScanTable,
  ValueRange,
} from '../../scan.ts';
import { BlockPrograms, type BlockInputs } from './block-programs.ts';
import { ForwardingScan } from './forwarding-scan.ts';

/**
 * Wraps a scan so that it also serves computed columns; returns it unchanged if there are none. A
 * fragment's filter, groups, functions and outputs can thus read expressions like stored columns. A
 * computed column is evaluated at most once per block, on first use. A row for which it fails is an
 * error only if it is in the time range and passes the filter.
 *
 * With `closesCursors`, the caller promises to close each cursor on every path. Computed numbers then
 * stay in borrowed memory until the next block, and are not copied.
 */
export function withComputed(
  scan: Scan,
  columns: readonly ScanColumn[],
  filter: Condition | undefined,
  closesCursors = false,
): Scan {
  return columns.some(({ program }) => program !== undefined)
    ? new ComputingScan(scan, columns, filter, closesCursors)
    : scan;
}

class ComputingScan extends ForwardingScan {
  readonly #programs: ReadonlyMap<number, Program>;
  readonly #runner = new BlockPrograms();
  /** The stored columns that must be read. */
  readonly #stored: Pick<ScanSpec, 'colIds' | 'columns'>;
  readonly #columns: readonly ScanColumn[];
  readonly #filter: Condition | undefined;
  readonly #closesCursors: boolean;

  constructor(
    scan: Scan,
    columns: readonly ScanColumn[],
    filter: Condition | undefined,
    closesCursors: boolean,
  ) {
    super(scan);
    this.#columns = columns;
    this.#filter = filter;
    this.#closesCursors = closesCursors;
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
    const keeper = this.#closesCursors ? new Temporaries() : undefined;
    const context: BlockContext = {
      table,
      stored,
      spec,
      programs: this.#programs,
      runner: this.#runner,
      keeper,
      columns: this.#columns,
      filter: this.#filter,
    };
    return {
      next: () => {
        keeper?.release();
        const block = cursor.next();
        return block && new ComputedBlock(block, context);
      },
      close: () => {
        keeper?.release();
        cursor.close();
      },
    };
  }
}

interface BlockContext {
  readonly table: ScanTable;
  /** The column ids of the underlying block. */
  readonly stored: readonly number[];
  readonly spec: ScanSpec;
  readonly programs: ReadonlyMap<number, Program>;
  readonly runner: BlockPrograms;
  /** Has the borrowed memory of the current block's computed columns. */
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

class ComputedBlock implements ScanBlock {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly #block: ScanBlock;
  readonly #context: BlockContext;
  readonly #inputs: BlockInputs;
  readonly #computed: Vector[] = [];
  /** Null for a column that cannot be computed on a dictionary. */
  readonly #coded: (CodedColumn | null)[] = [];

  constructor(block: ScanBlock, context: BlockContext) {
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
