/** Statements and clauses of other databases, refused with an explanation for people who write them from habit. */
import { syntaxError, type TaosError } from '@tdnode/common';
import type { Cursor } from './cursor.ts';

/** First words, and what takes their place. */
const INSTEAD: ReadonlyMap<string, string> = new Map([
  ['begin', 'transactions are not supported'],
  ['commit', 'transactions are not supported'],
  ['rename', 'tables cannot be renamed'],
  ['replace', 'in a database with update 1, insert overwrites the row with the same timestamp'],
  ['rollback', 'transactions are not supported'],
  ['set', 'alter dnode and alter local change settings'],
  ['truncate', 'delete from t where ts <= now removes rows'],
  ['update', 'in a database with update 1, insert overwrites the row with the same timestamp'],
]);

/** What is expected where this word, in lower case, begins a text. */
export function statementInsteadOf(word: string): string {
  const instead = INSTEAD.get(word);
  return instead === undefined ? 'a statement' : `a statement (${instead})`;
}

/** The error for TDengine 3's table option `comment '…'`, which would not be stored. */
export function noTableComments(position: number): TaosError {
  return syntaxError('table comments are not supported: remove the comment option', position);
}

/** Throws that error if the option is next. */
export function refuseComment(cursor: Cursor): void {
  if (cursor.atWord('comment')) throw noTableComments(cursor.start);
}
