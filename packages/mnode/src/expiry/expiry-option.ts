/** The database option `expire_tables`. Only the mnode uses it, so it is not one of the `DbOptions`. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { Level, type SdbRecord } from '@tdnode/contracts';
import type { AlterDatabase, CreateDatabase, Option } from '@tdnode/sql';
import { requireLevel, stateOf, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';

const NAME = 'expire_tables';

/** Filters out the option. */
export function withoutExpiry(options: readonly Option[]): Option[] {
  return options.filter(({ name }) => name !== NAME);
}

/** Returns the record that a statement needs, if any. `keepDays` is the new `keep`. Throws for an invalid value. */
export function expiryChange(
  context: Context,
  { name: db, options }: CreateDatabase | AlterDatabase,
  keepDays: number,
): SdbRecord[] {
  const written = options.findLast(({ name }) => name === NAME)?.values[0]?.text;
  if (written !== undefined && written !== '0' && written !== '1')
    throw new TaosError(ErrorCode.MND_INVALID_DB_OPTION, undefined, {
      detail: `${NAME} ${written}: expected 0 or 1; keep sets the number of days`,
    });
  const before = stateOf(context).dbs.get(db);
  const wasOn = before?.expirySetAt !== undefined;
  const isOn = written === undefined ? wasOn : written === '1';
  const restartsDelay = isOn && keepDays !== before?.options.keep[2];
  if (isOn === wasOn && !restartsDelay) return [];
  requireLevel(context, Level.tableExpiry, NAME);
  return [{ kind: 'setTableExpiry', db, isOn, setAt: context.clock.now() }];
}

/** Prints the option in `create database` syntax; empty if it is off. */
export function printExpiry({ expirySetAt }: DbState): string {
  return expirySetAt === undefined ? '' : ` ${NAME.toUpperCase()} 1`;
}
