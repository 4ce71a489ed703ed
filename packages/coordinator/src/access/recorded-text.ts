/**
 * Redacts statements for logs. A statement is quoted only if its first words are on an allowlist of
 * those that take no password. A denylist would miss misspelt statements.
 */
import {
  afterWord,
  firstWord,
  statementKind,
  type StatementKind,
} from '../statements/statement-kind.ts';

const HARMLESS: ReadonlySet<StatementKind> = new Set<StatementKind>([
  'insert',
  'select',
  'show',
  'describe',
  'use',
  'drop',
  'delete',
  'update',
  'explain',
  'kill',
]);

/** The first words of other statements that take no password. */
const HARMLESS_WORDS: ReadonlySet<string> = new Set([
  'backup',
  'balance',
  'check',
  'compact',
  'flush',
  'pause',
  'purge',
  'recalculate',
  'repair',
  'restore',
  'resume',
  'split',
  'subscribe',
  'trim',
  'undo',
  'undrop',
  'verify',
]);

/** The objects whose `create` and `alter` take no password. */
const HARMLESS_OBJECTS: ReadonlySet<string> = new Set([
  'alert',
  'database',
  'db',
  'dnode',
  'index',
  'local',
  'pipe',
  'recursive',
  'source',
  'stable',
  'stream',
  'table',
  'topic',
  'tsma',
  'view',
]);

/**
 * Matches a second statement after the first, so that it can be cut off. Such a request is refused,
 * but its second statement may hold a password that the client then sets in a request of its own.
 */
const SECOND_STATEMENT = /;\s*\S.*/su;

const decoder = new TextDecoder();

/**
 * Returns the first `maxBytes` of `sql` on one line, or only its kind and length if it may contain
 * a password.
 */
export function recordedText(sql: Uint8Array, maxBytes: number): string {
  const kind = statementKind(sql);
  const object = kind === 'create' || kind === 'alter' ? objectOf(sql) : '';
  if (HARMLESS.has(kind) || HARMLESS_OBJECTS.has(object) || HARMLESS_WORDS.has(firstWord(sql)))
    return decoder
      .decode(sql.subarray(0, maxBytes))
      .replaceAll(/\p{Cc}+/gu, ' ')
      .replace(SECOND_STATEMENT, '; …');
  const what = kind === 'other' ? 'a statement' : `${kind} ${object === 'user' ? 'user' : '…'}`;
  return `${what} (${sql.length} bytes, omitted: it may hold a password)`;
}

/** What a `create` or `alter` statement is about. */
function objectOf(sql: Uint8Array): string {
  const word = firstWord(sql, afterWord(sql));
  if (word !== 'or') return word;
  const head = decoder.decode(sql.subarray(afterWord(sql), afterWord(sql) + 64));
  return /^\s*or\s+replace\s+view\b/i.test(head) ? 'view' : word;
}
