/** What `explain analyze` measures of each operator, and the form in which a part sends that. */
import { decodeBatch, encodeBatch, vectorValue, type Vector } from '@tdnode/common';
import { inputsOf, type PhysicalNode } from './nodes.ts';

/** What one operator has done. */
export interface Measures {
  /** The rows that it has returned. */
  rows: number;
  /** The time in which it ran itself, without its inputs and pauses. */
  ownMs: number;
  /** For a gather, the time in which the plan could do nothing but wait for its vgroups. */
  waitMs: number;
  /** The bytes that it has written to temporary files. */
  spilledBytes: number;
}

/** The measures of one run of a tree of operators. */
export interface TreeMeasures {
  /** In the order of `operatorsOf`. */
  readonly operators: readonly Measures[];
  /** Of whatever reads the root's rows, such as the partial aggregate of a part. */
  readonly reader: Measures;
}

/** The fields of `Measures`, in wire order. */
const FIELDS = ['rows', 'ownMs', 'waitMs', 'spilledBytes'] as const;

/** The measures of an operator that has not run. */
export function noMeasures(): Measures {
  return { rows: 0, ownMs: 0, waitMs: 0, spilledBytes: 0 };
}

/** The totals of an operator's runs in several places. */
export function sumOfMeasures(runs: readonly Measures[]): Measures {
  const sum = noMeasures();
  for (const run of runs) for (const field of FIELDS) sum[field] += run[field];
  return sum;
}

/** A node and all below it, in the same order for a copy of the tree. */
export function operatorsOf(root: PhysicalNode): PhysicalNode[] {
  return [root, ...inputsOf(root).flatMap(operatorsOf)];
}

/** Encodes a row for the reader, and then one for each operator. */
export function encodeMeasures({ reader, operators }: TreeMeasures): Uint8Array {
  const all = [reader, ...operators];
  const columns = FIELDS.map((field): Vector => ({
    kind: 'f64',
    data: Float64Array.from(all, (measures) => measures[field]),
    nullCount: 0,
  }));
  return encodeBatch({ rows: all.length, columns });
}

/** The inverse of `encodeMeasures`. */
export function decodeMeasures(bytes: Uint8Array): TreeMeasures {
  const { rows, columns } = decodeBatch(bytes);
  const all = Array.from({ length: rows }, (_, row) => {
    const measures = noMeasures();
    for (const [at, field] of FIELDS.entries())
      measures[field] = Number(vectorValue(columns[at]!, row));
    return measures;
  });
  return { reader: all[0]!, operators: all.slice(1) };
}
