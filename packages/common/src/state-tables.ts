/**
 * The names of state tables. A rollup stores its results, the states, in a hidden supertable with
 * one child table per source table. Their names have a prefix that no other table may have.
 */
import { invalidOperation } from './errors/taos-error.ts';

/** Begins the name of every state supertable and state child table. */
export const STATE_TABLE_PREFIX = '$tsma$';

/** Whether it names a state supertable or one of its child tables. */
export function isStateTableName(name: string): boolean {
  return name.startsWith(STATE_TABLE_PREFIX);
}

/** Throws TSC_INVALID_OPERATION for the name of a state table, which users may only read. */
export function refuseStateTable(name: string): void {
  if (!isStateTableName(name)) return;
  throw invalidOperation(
    'invalid table name',
    `${name}: names that begin with ${STATE_TABLE_PREFIX} belong to rollups, and can only be selected and described`,
  );
}

/** The name of a rollup's state supertable. */
export function stateSupertableName(rollup: string): string {
  return STATE_TABLE_PREFIX + rollup;
}

/** The inverse of `stateSupertableName`. */
export function rollupNameOf(stateSupertable: string): string {
  return stateSupertable.slice(STATE_TABLE_PREFIX.length);
}

/** The name of the child table with the states of one source table. No rollup's name has a `$`. */
export function stateTableName(stateSupertableUid: number, sourceTableUid: number): string {
  return `${STATE_TABLE_PREFIX}${stateSupertableUid}$${sourceTableUid}`;
}

/** The source table's uid in a `stateTableName`. */
export function sourceUidOf(stateTable: string): number {
  return Number(stateTable.slice(stateTable.lastIndexOf('$') + 1));
}
