/**
 * Builds internal queries of the form `select f(column) from t where …`, and reads their single
 * value.
 */
import { ErrorCode, TaosError, storedNanoseconds, vectorValue } from '@tdnode/common';
import type { Batch, Vector } from '@tdnode/common';
import type { Expression, SelectStatement, Span, TableName } from '@tdnode/sql';

type ResultBatches = AsyncIterable<Batch> | Iterable<Batch>;

/**
 * Builds the syntax tree of a select with one function call. An undefined `column` means `f(*)`.
 */
export function scalarSelect(
  call: { readonly name: string; readonly column: string | undefined },
  table: Pick<TableName, 'db' | 'name'> & { readonly alias?: string | undefined },
  where: Expression | undefined,
  span: Span,
): SelectStatement {
  const { start, end } = span;
  const argument: Expression =
    call.column === undefined
      ? { kind: 'star', table: undefined, start, end }
      : { kind: 'column', table: undefined, name: call.column, start, end };
  const expression: Expression = { kind: 'call', name: call.name, args: [argument], start, end };
  const item = { expression, alias: undefined, text: call.name, start, end };
  const { db, name, alias } = table;
  return {
    kind: 'select',
    start,
    end,
    branches: [
      {
        distinct: false,
        items: [item],
        from: [{ kind: 'table', db, name, alias, start, end }],
        where,
        window: undefined,
        sliding: undefined,
        fill: undefined,
        groupBy: [],
        partitionBy: [],
        having: undefined,
        orderBy: [],
        slimit: undefined,
        limit: undefined,
        start,
        end,
      },
    ],
  };
}

/**
 * The timestamp in the first column of the first row, converted by `storedTime`. Undefined if there
 * is no row or it is NULL.
 */
export async function readScalarTime(batches: ResultBatches): Promise<number | undefined> {
  for await (const { rows, columns } of batches) if (rows > 0) return storedTime(columns[0]!, 0);
  return undefined;
}

/**
 * Converts a result's timestamp to the double that vnodes store. The two differ only for
 * nanoseconds (docs/internals/decisions/0003-nanoseconds.md). Returns undefined for NULL.
 */
export function storedTime(vector: Vector, row: number): number | undefined {
  const value = vectorValue(vector, row);
  return typeof value === 'bigint'
    ? storedNanoseconds(value)
    : ((value as number | null) ?? undefined);
}

/** The number in the first column of the first row. Undefined if there is no row or it is NULL. */
export async function readScalarNumber(batches: ResultBatches): Promise<number | undefined> {
  for await (const { rows, columns } of batches) {
    const [column] = columns;
    if (rows === 0) continue;
    if (column?.kind !== 'f64') throw new TaosError(ErrorCode.TSC_APP_ERROR);
    const value = column.data[0]!;
    return Number.isNaN(value) ? undefined : value;
  }
  return undefined;
}
