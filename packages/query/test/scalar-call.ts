/** Calls a scalar function by name, as the planner and the evaluator do. */
import {
  Account,
  SqlType,
  isStringType,
  sqlTypes,
  timeZone,
  typeName,
  vectorValue,
} from '@tdnode/common';
import type { Precision, TagValue } from '@tdnode/common';
import type { Argument, ArgumentType } from '../src/scalar/scalar-function.ts';
import { findScalar } from '../src/scalar/table.ts';
import { Temporaries } from '../src/scalar/temporaries.ts';
import { makeVector } from './array-scan.ts';

export type Plain = null | number | bigint | string;

/** A column of that type; a plain value is a literal. */
export interface Typed {
  readonly type: SqlType;
  readonly values: readonly Plain[];
}

export const typed = (type: SqlType, ...values: Plain[]): Typed => ({ type, values });

export interface Context {
  readonly zone?: string;
  readonly precision?: Precision;
}

const encoded = (value: Plain): TagValue =>
  typeof value === 'string' ? new TextEncoder().encode(value) : value;

function typeOf(arg: Plain | Typed): ArgumentType {
  if (arg === null) return { type: SqlType.BOOL, bytes: 0, value: null };
  if (typeof arg === 'object')
    return { type: arg.type, bytes: isStringType(arg.type) ? 40 : sqlTypes[arg.type].width };
  const value = encoded(arg);
  if (value instanceof Uint8Array)
    return { type: SqlType.BINARY, bytes: Math.max(1, value.length), value };
  const isInteger = typeof arg === 'bigint' || Number.isInteger(arg);
  return { type: isInteger ? SqlType.BIGINT : SqlType.DOUBLE, bytes: 8, value };
}

/** The name of the result type; undefined if the arguments are not accepted. */
export function resultType(name: string, args: readonly (Plain | Typed)[]): string | undefined {
  const result = findScalar(name)!.result(args.map(typeOf));
  return result && typeName(result.type);
}

/** The results, safe integers as numbers. The rows start at 1, after a NULL row that must not be read. */
export function call(
  name: string,
  args: readonly (Plain | Typed)[],
  context: Context = {},
): Plain[] {
  const definition = findScalar(name)!;
  const types = args.map(typeOf);
  const result = definition.result(types);
  if (result === undefined) throw new Error(`${name} does not accept these types`);
  const columns = args.map((arg) => (typeof arg === 'object' ? arg?.values : undefined));
  const rows = Math.max(1, ...columns.map((values) => values?.length ?? 0));
  const operands = types.map(({ type, value }, i): Argument => {
    const values = columns[i]?.map(encoded) ?? Array.from({ length: rows }, () => value!);
    return { type, vector: makeVector(type, [null, ...values]), constant: value };
  });
  const temporaries = new Temporaries();
  const vector = definition.evaluate(operands, {
    ...result,
    from: 1,
    to: rows + 1,
    precision: context.precision ?? 'ms',
    zone: timeZone(context.zone ?? 'UTC'),
    temporaries,
    compiled: (make) => make(),
    compiledPattern: (compile) => compile(new Account().claim()),
    fail(_, failure) {
      throw failure();
    },
  });
  const kept = temporaries.keep(vector, rows + 1);
  temporaries.release();
  return Array.from({ length: rows }, (_, i) => {
    const value = vectorValue(kept, i + 1);
    if (value instanceof Uint8Array) return new TextDecoder().decode(value);
    return typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value;
  });
}

/** The detail of the error that `run` throws. */
export function refusal(run: () => unknown): string | undefined {
  try {
    run();
  } catch (error) {
    return (error as { detail?: string }).detail ?? String(error);
  }
  return undefined;
}
