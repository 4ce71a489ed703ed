/** The states that a rollup stores for its functions, their columns, and the select that computes them. Pure. */
import {
  COLUMNS_MAX,
  NARROW_ROW_BYTES_MAX,
  SqlType,
  invalidOperation,
  isFloatType,
  isNumberType,
  isUnsignedType,
  rowBytes,
  typeName,
  typeWidth,
  type Column,
} from '@tdnode/common';
import {
  NO_SOURCE_COLUMN,
  checkStoredLength,
  type RollupCall,
  type StoredRollup,
} from '@tdnode/contracts';
import { printName, printRollupFunction, type RollupFunction } from '@tdnode/sql';
import type { SchemaState } from '../sdb/db-state.ts';
import { argumentOf, namedCalls } from '../sdb/rollups.ts';

/** The only tag of a state supertable: the uid of the source table. */
export const SOURCE_TAG: Column = { name: 'source', type: SqlType.BIGINT, bytes: 8, colId: 1 };

const WINDOW_START: Column = { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 };

/** The functions of rollups, each with the states from which its result can be merged. */
const STATES: ReadonlyMap<string, readonly string[]> = new Map([
  ['count', ['count']],
  ['sum', ['sum', 'count']],
  ['min', ['min']],
  ['max', ['max']],
  ['avg', ['avg', 'count']],
  ['first', ['first', 'first_time']],
  ['last', ['last', 'last_time']],
  ['spread', ['min', 'max']],
  ['stddev', ['count', 'avg', 'var_pop']],
]);

const TAKE_ANY_TYPE: ReadonlySet<string> = new Set(['count', 'first', 'last']);

/** Resolves the functions of `create tsma`. Throws TSC_INVALID_OPERATION. */
export function bindFunctions(
  source: SchemaState,
  functions: readonly RollupFunction[],
): RollupCall[] {
  return distinct(functions.map((written) => bindFunction(source, written)));
}

function bindFunction(source: SchemaState, written: RollupFunction): RollupCall {
  const { name } = written;
  const refusal = (reason: string): Error =>
    invalidOperation('invalid function of a rollup', `${printRollupFunction(written)}: ${reason}`);
  if (!STATES.has(name)) throw refusal(`a rollup can have ${[...STATES.keys()].join(', ')}`);
  if (written.column === undefined) {
    if (name !== 'count') throw refusal('name the columns one by one');
    return { name, sourceColId: NO_SOURCE_COLUMN };
  }
  const isNamed = (column: Column): boolean => column.name === written.column;
  if (source.schema.tags.some(isNamed))
    throw refusal(`${written.column} is a tag, and queries can use all tags with any rollup`);
  const column = source.schema.columns.find(isNamed);
  if (column === undefined) throw refusal(`${source.name} has no column ${written.column}`);
  if (!isNumberType(column.type) && !TAKE_ANY_TYPE.has(name))
    throw refusal(`${column.name} is ${typeName(column.type)}, not a number`);
  return { name, sourceColId: column.colId };
}

/** `count(*)`, and then what the functions need. Dumps rely on this order. */
export function statesOf(functions: readonly RollupCall[]): RollupCall[] {
  const needed = functions.flatMap(({ name, sourceColId }) =>
    STATES.get(name)!.map((state) => ({ name: state, sourceColId })),
  );
  return distinct([{ name: 'count', sourceColId: NO_SOURCE_COLUMN }, ...needed]);
}

function distinct(calls: readonly RollupCall[]): RollupCall[] {
  return [...new Map(calls.map((call) => [`${call.name} ${call.sourceColId}`, call])).values()];
}

/** The columns of a state supertable. Throws TSC_INVALID_OPERATION if no table can have them. */
export function stateColumns(
  rollup: string,
  states: readonly RollupCall[],
  sourceColumns: readonly Column[],
): Column[] {
  const columns = [WINDOW_START];
  for (const [at, state] of states.entries()) {
    const { type, bytes } = resultOf(state.name, argumentOf(sourceColumns, state));
    columns.push({ name: `s${at}`, type, bytes, colId: columns.length + 1 });
  }
  if (columns.length > COLUMNS_MAX || rowBytes(columns) > NARROW_ROW_BYTES_MAX)
    throw invalidOperation(
      'row length exceeds max length',
      `rollup ${rollup} would need ${columns.length} columns of ${rowBytes(columns)} bytes, and the limits are ${COLUMNS_MAX} and ${NARROW_ROW_BYTES_MAX}`,
    );
  return columns;
}

/** The mnode has no planner, but must widen the states in the same commit as their source. */
function resultOf(state: string, argument: Column | undefined): Pick<Column, 'type' | 'bytes'> {
  if (state === 'count' || argument === undefined) return sized(SqlType.BIGINT);
  if (state === 'avg' || state === 'var_pop') return sized(SqlType.DOUBLE);
  if (state === 'first_time' || state === 'last_time') return sized(SqlType.TIMESTAMP);
  if (state !== 'sum') return argument;
  if (isFloatType(argument.type)) return sized(SqlType.DOUBLE);
  return sized(isUnsignedType(argument.type) ? SqlType.UBIGINT : SqlType.BIGINT);
}

function sized(type: SqlType): Pick<Column, 'type' | 'bytes'> {
  return { type, bytes: typeWidth(type) };
}

/**
 * The select of a rollup's continuous query. It names no database, so that it stays valid in one
 * that is restored or undropped under another name. Throws if it is too long to store.
 */
export function stateSelect(source: SchemaState, { states, interval }: StoredRollup): string {
  const items = namedCalls(source, states).map(
    (state, at) => `${printRollupFunction(state)} as s${at}`,
  );
  const partition = source.isStable ? ' partition by tbname' : '';
  const sql = `select _wstart as ts, ${items.join(', ')} from ${printName(source.name)}${partition} interval(${interval})`;
  checkStoredLength(sql);
  return sql;
}
