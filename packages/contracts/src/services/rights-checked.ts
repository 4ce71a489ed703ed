/** The type of metadata to which a user's grants have been applied. */

declare const checked: unique symbol;

/**
 * A table that its user may use. A table without a `permitted` condition stands for all its child
 * tables, so one from a plain lookup would open them all. Whatever reads, writes or lists tables for
 * a user takes this type, which a plain lookup does not give.
 */
export type RightsChecked<Table> = Table & { readonly [checked]: true };

/** Why it counts as checked. */
type RightsBasis =
  /** The user's right on its whole database is checked. */
  | 'right on the database'
  /** The caller has added the conditions from a lookup for the user. */
  | 'conditions applied'
  /** Nothing of it goes to a user. */
  | 'no user';

/** Gives that type to a table, or to a read of tables. The basis is for the reader of the call, and has no effect. */
export function rightsChecked<Table extends object>(
  table: Table,
  _basis: RightsBasis,
): RightsChecked<Table> {
  return table as RightsChecked<Table>;
}
