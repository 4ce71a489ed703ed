/** The states that a rollup stores for its functions, their columns, and the select that computes them. Pure. */
import {
  COLUMNS_MAX,
  NARROW_ROW_BYTES_MAX,
  SqlType,
  invalidOperation,
  isNumberType,
  rowBytes,
  typeName,
  type Column,
} from '@tdnode/common';
import {
  NO_SOURCE_COLUMN,
  checkStoredLength,
  type RollupCall,
  type StoredRollup,
} from '@tdnode/contracts';
import { allFunctions, findFunction } from '@tdnode/query';
import { printName, printRollupFunction, type RollupFunction } from '@tdnode/sql';
import type { SchemaState } from '../sdb/db-state.ts';
import { argumentOf, namedCalls } from '../sdb/rollups.ts';

/** The only tag of a state supertable: the uid of the source table. */
export const SOURCE_TAG: Column = { name: 'source', type: SqlType.BIGINT, bytes: 8, colId: 1 };

const WINDOW_START: Column = { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 };

/** Resolves the functions of `create tsma`. Throws TSC_INVALID_OPERATION. */
export function bindFunctions(
  source: SchemaState,
  functions: readonly RollupFunction[],
): RollupCall[] {
  const calls = functions.map(({ from, ...written }) => ({
    ...bindFunction(source, written),
    ...(from !== undefined && { from }),
  }));
  return distinct(calls);
}

function bindFunction(source: SchemaState, written: RollupFunction): RollupCall {
  const refusal = (reason: string): Error =>
    invalidOperation('invalid function of a rollup', `${printRollupFunction(written)}: ${reason}`);
  const definition = findFunction(written.name);
  if (definition?.stored === undefined) {
    const names = allFunctions.filter(({ stored }) => stored !== undefined).map(({ name }) => name);
    throw refusal(`a rollup can have ${names.join(', ')}`);
  }
  const { name, stored } = definition;
  if (written.column === undefined) {
    if (name !== 'count') throw refusal('name the columns one by one');
    return { name, sourceColId: NO_SOURCE_COLUMN };
  }
  const isNamed = (column: Column): boolean => column.name === written.column;
  if (source.schema.tags.some(isNamed))
    throw refusal(`${written.column} is a tag, and queries can use all tags with any rollup`);
  const column = source.schema.columns.find(isNamed);
  if (column === undefined) throw refusal(`${source.name} has no column ${written.column}`);
  if (!isNumberType(column.type) && stored.takesAnyType !== true)
    throw refusal(`${column.name} is ${typeName(column.type)}, not a number`);
  return { name, sourceColId: column.colId };
}

/** `count(*)`, and then what the functions need. Dumps rely on this order. */
export function statesOf(functions: readonly RollupCall[]): RollupCall[] {
  const needed = functions.flatMap(({ name, sourceColId }) => {
    const { needs, extras = [] } = findFunction(name)!.stored!;
    return [...needs, ...extras].map((state) => ({ name: state, sourceColId }));
  });
  return distinct([{ name: 'count', sourceColId: NO_SOURCE_COLUMN }, ...needed]);
}

/** Like `statesOf`. Each state has the `from` of the first function that needs it. */
export function datedStatesOf(functions: readonly RollupCall[]): RollupCall[] {
  const states = statesOf([]);
  for (const [at, { from }] of functions.entries()) {
    const added = statesOf(functions.slice(0, at + 1)).slice(states.length);
    states.push(...added.map((state) => (from === undefined ? state : { ...state, from })));
  }
  return states;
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
    // Only `count(*)` has no argument, and it is the count of the times.
    const argument = argumentOf(sourceColumns, state) ?? WINDOW_START;
    const { type, bytes } = findFunction(state.name)!.result(argument.type, argument.bytes);
    columns.push({ name: `s${at}`, type, bytes, colId: columns.length + 1 });
  }
  if (columns.length > COLUMNS_MAX || rowBytes(columns) > NARROW_ROW_BYTES_MAX)
    throw invalidOperation(
      'row length exceeds max length',
      `rollup ${rollup} would need ${columns.length} columns of ${rowBytes(columns)} bytes, and the limits are ${COLUMNS_MAX} and ${NARROW_ROW_BYTES_MAX}`,
    );
  return columns;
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
