/** Error hints for statements and clauses of other databases. */

/** Hints by a statement's first word. */
const HINTS: ReadonlyMap<string, string> = new Map([
  ['begin', 'transactions are not supported'],
  ['commit', 'transactions are not supported'],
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
