/** Productions for databases and topics. */
import type * as ast from '../ast/admin.ts';
import type { RenameDatabase } from '../ast/operations.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseDatabaseOptions } from './database-options.ts';
import { parseIfExists, parseIfNotExists, parseName } from './name.ts';

/** createDatabase ::= ifNotExists name option* */
export function parseCreateDatabase(cursor: Cursor, start: number): ast.CreateDatabase {
  const ifNotExists = parseIfNotExists(cursor);
  const quoted = cursor.kind === TokenKind.QUOTED_NAME;
  const name = parseName(cursor, 'a database name');
  const options = parseDatabaseOptions(cursor, { isAlter: false, isTopic: false });
  const end = cursor.previousEnd;
  return { kind: 'createDatabase', topic: false, ifNotExists, name, quoted, options, start, end };
}

/** The options of a `create topic` without `as`. */
export function parseLegacyTopic(
  cursor: Cursor,
  head: Pick<ast.CreateDatabase, 'ifNotExists' | 'name' | 'quoted' | 'start'>,
): ast.CreateDatabase {
  const options = parseDatabaseOptions(cursor, { isAlter: false, isTopic: true });
  return { kind: 'createDatabase', topic: true, ...head, options, end: cursor.previousEnd };
}

/** alterDatabase ::= name ('rename' 'to' name | option*) */
export function parseAlterDatabase(
  cursor: Cursor,
  start: number,
  topic: boolean,
): ast.AlterDatabase | RenameDatabase {
  const name = parseName(cursor, 'a database name');
  if (!topic && cursor.optionalWord('rename')) {
    cursor.expectWord('to');
    const newName = parseName(cursor, 'the new database name');
    return { kind: 'renameDatabase', name, newName, start, end: cursor.previousEnd };
  }
  const options = parseDatabaseOptions(cursor, { isAlter: true, isTopic: topic });
  const count = options.findLast((option) => option.name === 'vgroups')?.values[0];
  const vgroups = count === undefined ? {} : { vgroups: Number(count.text) };
  return {
    kind: 'alterDatabase',
    topic,
    name,
    options,
    ...vgroups,
    start,
    end: cursor.previousEnd,
  };
}

/** dropDatabase ::= ifExists name */
export function parseDropDatabase(cursor: Cursor, start: number): ast.DropDatabase {
  const ifExists = parseIfExists(cursor);
  const name = parseName(cursor, 'a database name');
  return { kind: 'dropDatabase', ifExists, name, start, end: cursor.previousEnd };
}

/** use ::= 'use' name */
export function parseUse(cursor: Cursor): ast.UseDatabase {
  const start = cursor.start;
  cursor.expectKeyword('use');
  const name = parseName(cursor, 'a database name');
  return { kind: 'use', name, start, end: cursor.previousEnd };
}

/** syncdb ::= 'syncdb' name 'replica' */
export function parseSyncDatabase(cursor: Cursor): ast.SyncDatabase {
  const start = cursor.start;
  cursor.expectKeyword('syncdb');
  const name = parseName(cursor, 'a database name');
  cursor.expectKeyword('replica');
  return { kind: 'syncDatabase', name, start, end: cursor.previousEnd };
}

/** check ::= 'check' 'database' name */
export function parseCheckDatabase(cursor: Cursor): ast.CheckDatabase {
  const start = cursor.start;
  cursor.next();
  cursor.expectKeyword('database');
  const name = parseName(cursor, 'a database name');
  return { kind: 'checkDatabase', name, start, end: cursor.previousEnd };
}

/** flush ::= 'flush' 'database' name */
export function parseFlushDatabase(cursor: Cursor): ast.FlushDatabase {
  return { ...parseCheckDatabase(cursor), kind: 'flushDatabase' };
}
