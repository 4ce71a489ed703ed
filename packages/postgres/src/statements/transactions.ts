/** `begin`, `commit`, `rollback` and savepoints. Each function starts after the first word. */
import type { Session } from '../session/session.ts';
import { settingValue } from '../session/setting-table.ts';
import type { PreparedStatement } from './statement.ts';
import { command, type Words } from './words.ts';

/** `begin [work | transaction] modes` and `start transaction modes`. */
export function prepareBegin(words: Words, session: Session, firstWord: string): PreparedStatement {
  if (firstWord === 'start') words.requireAny('transaction');
  else words.takeAny('work', 'transaction');
  const modes = parseModes(words);
  return command(async () => {
    session.transaction.begin();
    for (const [key, value] of modes) await session.assign(key, value, true);
    return firstWord === 'start' ? 'START TRANSACTION' : 'BEGIN';
  });
}

/** `commit`, `end`, `abort` and `rollback [to savepoint]`. */
export function prepareEnd(
  words: Words,
  { transaction }: Session,
  firstWord: string,
): PreparedStatement {
  words.takeAny('work', 'transaction');
  const savepoint =
    firstWord === 'rollback' && words.take('to') ? parseSavepoint(words) : undefined;
  if (savepoint === undefined && words.take('and') && !words.take('no', 'chain'))
    throw words.unsupported('begin the next transaction with its own statement');
  const statement = command(() => {
    if (savepoint === undefined)
      return transaction.end(firstWord === 'commit' || firstWord === 'end' ? 'COMMIT' : 'ROLLBACK');
    transaction.rollbackTo(savepoint);
    return 'ROLLBACK';
  });
  return { ...statement, endsFailure: true };
}

/** `savepoint name`. */
export function prepareSavepoint(words: Words, { transaction }: Session): PreparedStatement {
  const name = words.name();
  return command(() => {
    transaction.savepoint(name);
    return 'SAVEPOINT';
  });
}

/** `release [savepoint] name`. */
export function prepareRelease(words: Words, { transaction }: Session): PreparedStatement {
  const name = parseSavepoint(words);
  return command(() => {
    transaction.release(name);
    return 'RELEASE';
  });
}

/** Reads modes such as `read only` up to the end, and returns them as checked settings. */
export function parseModes(words: Words): Map<string, string> {
  const modes = new Map<string, string>();
  while (words.word !== '') {
    if (modes.size > 0) words.take(',');
    if (words.take('isolation', 'level'))
      modes.set('transaction_isolation', settingValue('transaction_isolation', parseLevel(words)));
    else if (words.take('read'))
      modes.set(
        'transaction_read_only',
        words.requireAny('only', 'write') === 'only' ? 'on' : 'off',
      );
    else if (words.take('deferrable')) modes.set('transaction_deferrable', 'on');
    else if (words.take('not', 'deferrable')) modes.set('transaction_deferrable', 'off');
    else words.fail('isolation level, read only or read write');
  }
  return modes;
}

function parseLevel(words: Words): string {
  const first = words.requireAny('read', 'repeatable', 'serializable');
  if (first === 'serializable') return first;
  return `${first} ${first === 'read' ? words.requireAny('committed', 'uncommitted') : words.requireAny('read')}`;
}

function parseSavepoint(words: Words): string {
  words.take('savepoint');
  return words.name();
}
