/** Converts logical types for what knows only storage types: tables, other dialects and TDnode's functions. */
import { SqlType } from '@tdnode/common';
import { newField, type Expr, type TimeMeaning } from '../logical/expr.ts';
import { BIGINT, TIMESTAMP, isNullLiteral, isTemporal } from '../scalar/value-types.ts';
import { textConstant } from './comparison.ts';
import type { BindContext, BoundQuery } from './context.ts';

/** What remains of a logical type in the other dialects. */
const MEANINGS: ReadonlyMap<Expr['logical'], TimeMeaning> = new Map([
  ['date', 'date'],
  ['interval', 'duration'],
]);

const CLOCK_TEXT = { type: SqlType.BINARY, bytes: '24:00:00.000000'.length };

/** A date or a local time is an instant in the context's zone, an interval ticks, and a time text. */
export function inStorageType(value: Expr, context: BindContext): Expr {
  const { exprs } = context;
  switch (value.logical) {
    case 'date':
    case 'timestamp':
      return exprs.call('pg instant', [value], TIMESTAMP);
    case 'interval': {
      const ticks = exprs.call('pg interval ticks', [value], BIGINT);
      // Functions take their units as numbers, also in nanoseconds.
      const isSmall = ticks.kind === 'constant' && Number.isSafeInteger(Number(ticks.value ?? NaN));
      return isSmall ? exprs.constant(Number(ticks.value), BIGINT) : ticks;
    }
    case 'time':
      return exprs.call('pg write', [value, textConstant('time', context)], CLOCK_TEXT);
    case 'numeric':
    case 'oid':
    case 'unknown':
    case undefined:
      return value;
  }
}

/** The same for each column of an uncorrelated query. */
export function withStorageTypes(query: BoundQuery, context: BindContext): BoundQuery {
  if (!query.columns.some(({ field }) => isTemporal(field))) return query;
  return withColumns(query, (field) => inStorageType(field, context));
}

/** Gives a statement's columns of the literal NULL the dialect's type. */
export function withNullTypes(query: BoundQuery, { dialect, exprs }: BindContext): BoundQuery {
  const { nullType } = dialect;
  if (nullType === undefined || !query.columns.some(({ field }) => isNullLiteral(field)))
    return query;
  return withColumns(query, (field) =>
    isNullLiteral(field) ? exprs.constant(null, nullType) : field,
  );
}

function withColumns(query: BoundQuery, convert: (field: Expr) => Expr): BoundQuery {
  const outputs = query.columns.map(({ field }) => {
    const expr = convert(field);
    return {
      field: newField(field.name, expr, MEANINGS.get(field.logical) ?? field.meaning),
      expr,
    };
  });
  const columns = query.columns.map((column, i) => ({ ...column, field: outputs[i]!.field }));
  return { ...query, node: { kind: 'project', input: query.node, outputs }, columns };
}
