import { TokenKind, type StatementText } from '@tdnode/sql';
import { prepareCopy } from '../copy/copy.ts';
import { prepareInsert } from '../insert/prepare-insert.ts';
import type { Session } from '../session/session.ts';
import { withoutTypeRecursion } from './asyncpg-types.ts';
import { prepareCreateIndex } from './create-index.ts';
import { prepareClose, prepareDeclare, prepareFetch } from './cursors.ts';
import { prepareOrdinary } from './ordinary.ts';
import {
  prepareDeallocate,
  prepareDiscard,
  prepareReset,
  prepareSet,
  prepareShow,
  prepareUnlisten,
} from './set-show.ts';
import type { PreparedStatement } from './statement.ts';
import { prepareBegin, prepareEnd, prepareRelease, prepareSavepoint } from './transactions.ts';
import { Words } from './words.ts';

type Grammar = (words: Words, session: Session, firstWord: string) => PreparedStatement | undefined;

const sessionStatements = new Map<string, Grammar>([
  ['abort', prepareEnd],
  ['begin', prepareBegin],
  ['close', prepareClose],
  ['commit', prepareEnd],
  ['create', prepareCreateIndex],
  ['deallocate', prepareDeallocate],
  ['declare', prepareDeclare],
  ['discard', prepareDiscard],
  ['end', prepareEnd],
  ['fetch', prepareFetch],
  ['move', prepareFetch],
  ['release', prepareRelease],
  ['reset', prepareReset],
  ['rollback', prepareEnd],
  ['savepoint', prepareSavepoint],
  ['set', prepareSet],
  ['show', prepareShow],
  ['start', prepareBegin],
  ['unlisten', prepareUnlisten],
]);

/** Parses one statement, and yields where the caller can pause. Throws TaosError. */
export function* prepare(
  { text, firstWord }: StatementText,
  session: Session,
): Generator<void, PreparedStatement> {
  if (firstWord === 'insert' || firstWord === 'import') return yield* prepareInsert(text, session);
  if (firstWord === 'copy') return prepareCopy(text, session);
  const grammar = sessionStatements.get(firstWord);
  if (grammar === undefined) return prepareOrdinary(withoutTypeRecursion(text), session);
  const words = new Words(text);
  words.next();
  const statement = grammar(words, session, firstWord);
  if (statement === undefined) return prepareOrdinary(text, session);
  words.expect(TokenKind.END, 'the end of the statement');
  return statement;
}
