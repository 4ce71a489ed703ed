/**
 * A statement as it may stand in a log. Only what surely holds no password is quoted, by its first words: a list of what to leave out
 * would miss the misspelt ones.
 */
import { afterWord, firstWord, statementKind, type StatementKind } from './statement-kind.ts';

const HARMLESS: ReadonlySet<StatementKind> = new Set<StatementKind>([
  'insert',
  'select',
  'show',
  'describe',
  'use',
  'drop',
  'delete',
  'explain',
  'kill',
]);

/** First words of other statements that take no password. */
const HARMLESS_WORDS: ReadonlySet<string> = new Set([
  'backup',
  'balance',
  'compact',
  'purge',
  'restore',
  'split',
  'subscribe',
  'undrop',
  'verify',
]);

/** What may be created and altered without a password. */
const HARMLESS_OBJECTS: ReadonlySet<string> = new Set([
  'alert',
  'database',
  'db',
  'dnode',
  'local',
  'stable',
  'stream',
  'table',
  'topic',
]);

/** Another statement behind the first. It is refused, but its password may be sent again by itself. */
const ANOTHER = /;\s*\S.*$/u;

const decoder = new TextDecoder();

/** The first `maxBytes` of `sql` on one line, or what kind of statement it is and how long. */
export function recordedText(sql: Uint8Array, maxBytes: number): string {
  const kind = statementKind(sql);
  const object = kind === 'create' || kind === 'alter' ? firstWord(sql, afterWord(sql)) : '';
  if (HARMLESS.has(kind) || HARMLESS_OBJECTS.has(object) || HARMLESS_WORDS.has(firstWord(sql)))
    return decoder
      .decode(sql.subarray(0, maxBytes))
      .replaceAll(/\p{Cc}+/gu, ' ')
      .replace(ANOTHER, '; …');
  const what = kind === 'other' ? 'a statement' : `${kind} ${object === 'user' ? 'user' : '…'}`;
  return `${what} (${sql.length} bytes, omitted: it may hold a password)`;
}
