import { countWork, f64Vector, type CodedColumn, type SqlType, type Vector } from '@tdnode/common';
import type { Program } from '@tdnode/contracts';
import { takeRows } from '../../operators/vectors.ts';
import { columnPartsOf, type ColumnPart } from '../../scalar/column-parts.ts';
import { VALUE_UNITS } from '../../scalar/cost.ts';
import { ProgramRun, type ProgramInputs, type Result } from '../../scalar/evaluate.ts';
import type { Argument, Failure, Failures } from '../../scalar/scalar-function.ts';
import { Temporaries } from '../../scalar/temporaries.ts';
import type { ScanTable } from '../../scan.ts';
import { DistinctRuns } from './distinct-runs.ts';

/** A block of one table, as programs read it. */
export interface BlockInputs extends ProgramInputs {
  readonly rows: number;
  readonly table: ScanTable;
  /** Whether `coded` may give any column. */
  readonly hasCodes: boolean;
  /** A column as a dictionary, if it has one that is no longer than the block. */
  coded(colId: number): CodedColumn | undefined;
}

/** A program's value for the rows of a block, as a dictionary. */
export interface CodedResult {
  readonly column: CodedColumn;
  /** By row. */
  readonly failures: Failures | undefined;
}

type StepResult = Result & { readonly type: SqlType };

/** The results of a part for the values of one dictionary. They own their memory. */
interface PartResults {
  readonly values: Vector;
  readonly size: number;
  readonly table: ScanTable;
  /** By the position of the step. */
  readonly steps: ReadonlyMap<number, StepResult>;
  /**
   * The program's result with its runs of equal strings merged, computed on first use. Null if
   * there is no such form.
   */
  runs?: DistinctRuns | null;
}

/**
 * Runs the programs of one scan on its blocks. A part of a program that depends on one column (see
 * `column-parts.ts`) runs on that column's dictionary, if the block has one. Its results are reused
 * for as long as blocks share that dictionary.
 */
export class BlockPrograms {
  /**
   * The latest results of each part. The fragment's number of parts bounds the size of this map.
   */
  #latest: Map<ColumnPart, PartResults> | undefined;

  /**
   * Whether the program depends on a single column and does not consist of kernels alone, so that
   * it is faster on the column's dictionary than on the rows.
   */
  prefersCodes(program: Program): boolean {
    const part = wholePartOf(program);
    return part !== undefined && !part.isVectorized;
  }

  /**
   * Runs a program on the dictionary of its only column, and returns the result as a dictionary
   * too. Undefined if that column has no dictionary, or if the program reads other columns.
   */
  coded(program: Program, block: BlockInputs): CodedResult | undefined {
    const part = block.hasCodes ? wholePartOf(program) : undefined;
    const input = part && block.coded(part.colId);
    if (part === undefined || input === undefined) return undefined;
    const { size, codes } = input;
    const results = this.#resultsOf(program, part, input, block);
    const [result] = results.steps.values();
    const { vector: values, failures } = result!;
    if (results.runs === undefined) results.runs = DistinctRuns.of(values, size) ?? null;
    return {
      column: results.runs?.column(codes, block.rows) ?? { kind: 'coded', values, size, codes },
      failures: failuresOfRows(failures, codes, block.rows),
    };
  }

  /**
   * The result for each row. With a `keeper`, the result may lie in borrowed memory that the keeper
   * holds; otherwise it owns its memory.
   */
  rows(program: Program, block: BlockInputs, keeper: Temporaries | undefined): Result {
    const temporaries = new Temporaries();
    try {
      const run = new ProgramRun(program, block, { from: 0, to: block.rows }, temporaries);
      if (block.hasCodes)
        for (const part of columnPartsOf(program))
          for (const [at, value] of this.#decodedResults(program, part, block, temporaries))
            run.provide(at, value);
      const { vector, failures } = run.result();
      return { vector: temporaries.keep(vector, block.rows, keeper), failures };
    } finally {
      temporaries.release();
    }
  }

  /**
   * Runs a part on its column's dictionary, and returns its results for each row, by step. Returns
   * none if the part is to be computed on the rows.
   */
  #decodedResults(
    program: Program,
    part: ColumnPart,
    block: BlockInputs,
    temporaries: Temporaries,
  ): [number, Argument][] {
    // Kernels compute a row as fast as its result could be looked up.
    const input = part.isVectorized ? undefined : block.coded(part.colId);
    if (input === undefined) return [];
    const { codes } = input;
    const { steps } = this.#resultsOf(program, part, input, block);
    return Array.from(steps, ([at, { type, vector, failures }]) => [
      at,
      {
        type,
        vector: decoded(vector, codes, block.rows, temporaries),
        constant: undefined,
        failures: failuresOfRows(failures, codes, block.rows),
      },
    ]);
  }

  #resultsOf(
    program: Program,
    part: ColumnPart,
    input: CodedColumn,
    block: BlockInputs,
  ): PartResults {
    const latest = (this.#latest ??= new Map<ColumnPart, PartResults>());
    const known = latest.get(part);
    const isSameInput = known?.values === input.values && known.size === input.size;
    if (isSameInput && (!part.readsTable || known.table === block.table)) return known;
    const results = runOnValues(program, part, input, block);
    latest.set(part, results);
    return results;
  }
}

function wholePartOf(program: Program): ColumnPart | undefined {
  return columnPartsOf(program).find(({ isWhole }) => isWhole);
}

function runOnValues(
  program: Program,
  part: ColumnPart,
  { values, size }: CodedColumn,
  block: BlockInputs,
): PartResults {
  const inputs: ProgramInputs = {
    column: () => values,
    time: () => block.time(),
    tag: (colId) => block.tag(colId),
    tableName: block.tableName,
  };
  const temporaries = new Temporaries();
  try {
    const run = new ProgramRun(program, inputs, { from: 0, to: size }, temporaries);
    run.compute(part.results);
    const steps = new Map<number, StepResult>();
    for (const at of part.results) {
      const { type, vector, failures } = run.valueAt(at);
      steps.set(at, { type, vector: temporaries.keep(vector, size), failures });
    }
    return { values, size, table: block.table, steps };
  } finally {
    temporaries.release();
  }
}

/** The value of each row. */
function decoded(
  values: Vector,
  codes: Int32Array,
  rows: number,
  temporaries: Temporaries,
): Vector {
  countWork(rows * VALUE_UNITS);
  if (values.kind !== 'f64') {
    const taken = takeRows(values, codes.subarray(0, rows));
    if (taken.kind === 'str') countWork(taken.bytes.length);
    return taken;
  }
  const numbers = values.data;
  const data = temporaries.take(rows);
  for (let row = 0; row < rows; row++) data[row] = numbers[codes[row]!]!;
  return f64Vector(data, values.nullCount === 0 ? 0 : -1);
}

/** Undefined if no row has a value that failed. */
function failuresOfRows(
  ofValues: Failures | undefined,
  codes: Int32Array,
  rows: number,
): Failures | undefined {
  if (ofValues === undefined) return undefined;
  let failures: (Failure | undefined)[] | undefined;
  for (let row = 0; row < rows; row++) {
    const failure = ofValues[codes[row]!];
    if (failure === undefined) continue;
    failures ??= Array.from<Failure | undefined>({ length: rows });
    failures[row] = failure;
  }
  return failures;
}
