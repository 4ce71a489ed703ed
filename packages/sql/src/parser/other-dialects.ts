/** Error hints for statements and clauses of other databases. */

/** Hints by a statement's first word. */
const HINTS: ReadonlyMap<string, string> = new Map([
  ['begin', 'transactions are not supported'],
  ['commit', 'transactions are not supported'],
  ['redistribute', 'balance database and alter dnode ... balance move vnodes'],
  ['rename', 'alter table t rename to u renames a table'],
  ['replace', 'in a database with update 1, insert overwrites the row with the same timestamp'],
  ['rollback', 'transactions are not supported'],
  ['set', 'alter dnode and alter local change settings'],
  ['truncate', 'delete from t where ts <= now removes rows'],
]);

/**
 * The "expected" text of the syntax error for a statement that begins with this lower-case word.
 */
export function expectedStatement(word: string): string {
  const hint = HINTS.get(word);
  return hint === undefined ? 'a statement' : `a statement (${hint})`;
}

/** Hints by the kind of object in TDengine 3's `create` and `drop`. */
const OBJECT_HINTS: ReadonlyMap<string, string> = new Map([
  ['mnode', 'mnodes are placed automatically: alter cluster numOfMnodes 3 sets their number'],
  ['qnode', 'every dnode runs queries'],
  ['snode', 'every dnode runs continuous queries'],
]);

/** Adds to the "expected" text of `create` or `drop` the hint for this kind of object, if there is one. */
export function withObjectHint(expected: string, word: string): string {
  const hint = OBJECT_HINTS.get(word.toLowerCase());
  return hint === undefined ? expected : `${expected} (${hint})`;
}
