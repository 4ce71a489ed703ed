/** First words of other databases' statements, and what takes their place, for people who write them from habit. */
const INSTEAD: ReadonlyMap<string, string> = new Map([
  ['begin', 'transactions are not supported'],
  ['commit', 'transactions are not supported'],
  ['rename', 'tables cannot be renamed'],
  ['replace', 'in a database with update 1, insert overwrites the row with the same timestamp'],
  ['rollback', 'transactions are not supported'],
  ['set', 'alter dnode and alter local change settings'],
  ['truncate', 'delete from t where ts <= now removes rows'],
  ['update', 'in a database with update 1, insert overwrites the row with the same timestamp'],
  ['with', 'use a subquery: from (select ...)'],
]);

/** What is expected where this word, in lower case, begins a text. */
export function statementInsteadOf(word: string): string {
  const instead = INSTEAD.get(word);
  return instead === undefined ? 'a statement' : `a statement (${instead})`;
}
