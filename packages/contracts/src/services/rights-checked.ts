/** The type of metadata to which a user's grants have been applied. */

declare const checked: unique symbol;

/**
 * Marks a table to which a user's grants have been applied. A supertable without a `permitted`
 * condition stands for all its child tables, so the result of a lookup without a user would give
 * access to them all. Code that reads, writes or lists tables for a user therefore requires this
 * type, which such a lookup does not return.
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

/**
 * Casts a table, or a read of tables, to `RightsChecked`. `_basis` documents at the call site why
 * that is safe, and has no effect.
 */
export function rightsChecked<Table extends object>(
  table: Table,
  _basis: RightsBasis,
): RightsChecked<Table> {
  return table as RightsChecked<Table>;
}
