/** Defines the scalar functions behind PostgreSQL's names. */
import { invalidOperation, type Vector } from '@tdnode/common';
import { loadAll, Operand } from '../operands.ts';
import type { Argument, Evaluation, Failure, ScalarFunction } from '../scalar-function.ts';
import { TextBuilder } from '../text-builder.ts';
import { INTERNAL } from './internal.ts';

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** A function that is NULL if any argument is, and that can fail. */
export function strict(name: string, evaluate: ScalarFunction['evaluate']): ScalarFunction {
  return {
    ...INTERNAL,
    name,
    arity: [1, Infinity],
    trend: 'none',
    evaluate,
  };
}

/** Like `strict`, for a function that never fails. */
export function total(name: string, evaluate: ScalarFunction['evaluate']): ScalarFunction {
  return { ...strict(name, evaluate), neverFails: true };
}

export function rangeFailure(detail: string): Failure {
  return () => invalidOperation('value out of range', detail);
}

export function tooLong(name: string, { bytes }: Evaluation): Failure {
  return rangeFailure(`the result of ${name} has more than ${bytes} bytes`);
}

export function decoded({ bytes, start, end }: Operand): string {
  return decoder.decode(bytes.subarray(start, end));
}

/** A string for each row, for functions that cannot work on bytes. */
export function stringRows(
  args: readonly Argument[],
  rows: Evaluation,
  compute: (...operands: Operand[]) => string | null,
): Vector {
  const operands = args.map((arg) => new Operand(arg, rows));
  const builder = new TextBuilder(rows.from, rows.to, (rows.to - rows.from) * 16);
  for (let row = rows.from; row < rows.to; row++) {
    const text = loadAll(operands, row) ? compute(...operands) : null;
    if (text === null) builder.endNull();
    else {
      builder.appendString(text);
      builder.end();
    }
  }
  return builder.finish();
}
