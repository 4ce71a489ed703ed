/** Productions for databases and topics. */
import { syntaxError } from '@tdnode/common';
import type * as ast from '../ast/admin.ts';
import type { RenameDatabase } from '../ast/operations.ts';
import type { Literal, Option } from '../ast/name.ts';
import { Keyword } from '../lexer/keyword.ts';
import type { KeywordName } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { atDuration, parseDays, parseKeep } from './option-durations.ts';
import { parseTdengine3Option } from './tdengine3-options.ts';
import { parseIfExists, parseIfNotExists, parseLiteral, parseName } from './name.ts';

/** Options that `alter database` takes too. */
const alterable: readonly KeywordName[] = [
  'replica',
  'quorum',
  'keep',
  'blocks',
  'comp',
  'wal',
  'fsync',
  'update',
  'cachelast',
];
const creatable: readonly KeywordName[] = [
  ...alterable,
  'cache',
  'days',
  'minrows',
  'maxrows',
  'ctime',
  'precision',
];
const alterOptions = namesByKind(alterable);
const createOptions = namesByKind(creatable);
const alterTopicOptions = namesByKind([...alterable, 'partitions']);
const createTopicOptions = namesByKind([...creatable, 'partitions']);

/** Token kind → option name. */
type OptionNames = ReadonlyMap<number, KeywordName>;

/** The names of an option list by the kind of their token. */
export function namesByKind(names: readonly KeywordName[]): OptionNames {
  return new Map(names.map((name) => [Keyword[name], name]));
}

/** createDatabase ::= ifNotExists name option* */
export function parseCreateDatabase(cursor: Cursor, start: number): ast.CreateDatabase {
  const ifNotExists = parseIfNotExists(cursor);
  const quoted = cursor.kind === TokenKind.QUOTED_NAME;
  const name = parseName(cursor, 'a database name');
  const options = parseOptions(cursor, createOptions);
  const end = cursor.previousEnd;
  return { kind: 'createDatabase', topic: false, ifNotExists, name, quoted, options, start, end };
}

/** The options of a `create topic` without `as`. */
export function parseLegacyTopic(
  cursor: Cursor,
  head: Pick<ast.CreateDatabase, 'ifNotExists' | 'name' | 'quoted' | 'start'>,
): ast.CreateDatabase {
  const options = parseOptions(cursor, createTopicOptions);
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
  const options = parseOptions(cursor, topic ? alterTopicOptions : alterOptions);
  const count = options.findLast((option) => option.name === 'vgroups')?.values[0];
  const vgroups = count === undefined ? {} : { vgroups: Number(count.text) };
  const fixed = createOptions.get(cursor.kind);
  if (fixed !== undefined)
    throw syntaxError(`${fixed} cannot be changed after a database is created`, cursor.start);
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

/** option* — in any order, with repeats kept. */
export function parseOptions(cursor: Cursor, names: OptionNames): Option[] {
  const options: Option[] = [];
  for (;;) {
    const start = cursor.start;
    const isOfDatabase = names.has(Keyword.blocks);
    if (isOfDatabase && cursor.atWord('future')) {
      cursor.next();
      const values = [parseDays(cursor)];
      options.push({ kind: 'option', name: 'future', values, start, end: cursor.previousEnd });
      continue;
    }
    if (isOfDatabase && cursor.optionalWord('expire_tables')) {
      const values = [
        cursor.kind === TokenKind.INTEGER ? parseLiteral(cursor) : cursor.fail('0 or 1'),
      ];
      options.push({
        kind: 'option',
        name: 'expire_tables',
        values,
        start,
        end: cursor.previousEnd,
      });
      continue;
    }
    const tdengine3Option = isOfDatabase ? parseTdengine3Option(cursor) : undefined;
    if (tdengine3Option === 'idle') continue;
    if (tdengine3Option !== undefined) {
      const { name, value } = tdengine3Option;
      options.push({ kind: 'option', name, values: [value], start, end: cursor.previousEnd });
      continue;
    }
    const name = names.get(cursor.kind);
    if (name === undefined) return options;
    cursor.next();
    const values = parseOptionValues(cursor, name);
    options.push({ kind: 'option', name, values, start, end: cursor.previousEnd });
  }
}

/** option ::= 'keep' days (',' days)* | 'days' days | ('precision' STRING) | 'state' name | word INTEGER */
function parseOptionValues(cursor: Cursor, name: KeywordName): Literal[] {
  if (name === 'keep') return cursor.list(parseKeep);
  if (name === 'days' && atDuration(cursor)) return [parseDays(cursor)];
  if (name === 'precision' && cursor.kind !== TokenKind.STRING) cursor.fail('a string');
  if (name === 'state') return [parseStateValue(cursor)];
  if (name !== 'precision' && cursor.kind !== TokenKind.INTEGER) cursor.fail('an integer');
  return [parseLiteral(cursor)];
}

/** `state r` of an account: a name, kept as a string */
function parseStateValue(cursor: Cursor): Literal {
  const { start, end } = cursor;
  return { kind: 'literal', form: 'string', text: parseName(cursor), start, end };
}
