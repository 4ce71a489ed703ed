/** Productions for names, words, literals, column lists: the leaves that statements share. */
import {
  ErrorCode,
  TaosError,
  invalidOperation,
  syntaxError,
  unsupportedType,
  refuseStateTable,
} from '@tdnode/common';
import type { ColumnDefinition, ColumnHints, Literal, TableName, Word } from '../ast/name.ts';
import { hasControlCharacter, isWord } from '../lexer/identifier.ts';
import { isKeyword, keywordAt, type KeywordName } from '../lexer/keyword.ts';
import { dequote, dequoteName } from '../lexer/quoted.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { takeParameter } from '../postgres/bound-value.ts';
import { parsePostgresType } from '../postgres/type-name.ts';
import type { Cursor } from './cursor.ts';

/** name ::= ID | STRING | fallback keyword | QUOTED_NAME — lower-cased, except for QUOTED_NAME */
export function parseName(cursor: Cursor, what = 'a name'): string {
  if (!cursor.atName() && !cursor.atPostgresName())
    cursor.fail(
      isKeyword(cursor.kind)
        ? `${what} (reserved words need ${cursor.postgres ? 'double ' : 'back'}quotes)`
        : what,
    );
  const { kind } = cursor;
  if (kind === TokenKind.QUOTED_NAME) return takeQuotedName(cursor);
  const text = cursor.text();
  const name =
    kind === TokenKind.STRING
      ? checkedName(cursor, cursor.postgres ? cursor.stringValue() : dequote(text))
      : text;
  cursor.next();
  return cursor.postgres ? lowerAscii(name) : name.toLowerCase();
}

/** label ::= word | QUOTED_NAME — in PostgreSQL's syntax, no word is reserved after `as` or a dot */
export function parseLabel(cursor: Cursor): string {
  if (cursor.kind === TokenKind.QUOTED_NAME) return takeQuotedName(cursor);
  if (!cursor.atAnyWord() && cursor.kind !== TokenKind.BOOL) cursor.fail('a name');
  const name = lowerAscii(cursor.text());
  cursor.next();
  return name;
}

function lowerAscii(name: string): string {
  return name.replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

/** QUOTED_NAME */
export function takeQuotedName(cursor: Cursor): string {
  const name = checkedName(cursor, dequoteName(cursor.text()));
  cursor.next();
  return name;
}

/** Validates a quoted name: it must not be empty or contain control characters. */
export function checkedName(cursor: Cursor, name: string): string {
  if (name !== '' && !hasControlCharacter(name)) return name;
  const what = name === '' ? 'an empty name' : 'a name with a control character';
  throw invalidOperation('invalid name', `${what} at character ${cursor.start + 1}`);
}

/** word ::= name — keeps the case, records whether it was quoted, and resolves escapes */
export function parseWord(cursor: Cursor, what = 'a word'): Word {
  if (!cursor.atName()) cursor.fail(what);
  const { start, end } = cursor;
  const quoted = cursor.kind === TokenKind.STRING;
  if (cursor.kind === TokenKind.QUOTED_NAME) cursor.fail(what);
  const text = quoted ? cursor.stringValue() : cursor.text();
  cursor.next();
  return { kind: 'word', text, quoted, start, end };
}

/** tableName ::= name ('.' name)? — one pair of quotes may enclose both: `'db.t'` */
export function parseTableName(cursor: Cursor): TableName {
  const table = parseReadTableName(cursor);
  refuseStateTable(table.name);
  return table;
}

/** tableName of a table that is only read, and so may be a rollup's state table. */
export function parseReadTableName(cursor: Cursor): TableName {
  const table = parseQualifiedName(cursor);
  cursor.tableNames?.push(table);
  return table;
}

function parseQualifiedName(cursor: Cursor): TableName {
  const { start, kind } = cursor;
  const first = parseName(cursor, 'a table name');
  if (cursor.kind !== TokenKind.DOT) {
    const dot = kind === TokenKind.STRING ? first.indexOf('.') : -1;
    const end = cursor.previousEnd;
    if (dot < 0) return { kind: 'tableName', db: undefined, name: first, start, end };
    const [db, name] = [first.slice(0, dot), first.slice(dot + 1)];
    if (db === '' || name === '') throw invalidOperation('invalid table name', first);
    return { kind: 'tableName', db, name, start, end };
  }
  const name = parseAfterDot(cursor, first === 'information_schema');
  if (!cursor.postgres || !cursor.optional(TokenKind.DOT))
    return { kind: 'tableName', db: first, name, start, end: cursor.previousEnd };
  const db = databaseOfSchema(first, name);
  return { kind: 'tableName', db, name: parseLabel(cursor), start, end: cursor.previousEnd };
}

/** The database in PostgreSQL's `catalog.schema.table`. Every catalog has all databases as its schemas. */
export function databaseOfSchema(catalog: string, schema: string): string {
  return schema === 'public' ? catalog : schema;
}

/** tableName of a new table. Rejects a name that `insert` could not refer to. */
export function parseNewTableName(cursor: Cursor): TableName {
  const table = parseTableName(cursor);
  if (cursor.atName() && cursor.start === table.end) cursor.fail('a table name'); // 1t
  const isExact = cursor.postgres !== undefined || cursor.slice(table.end - 1, table.end) === '`';
  if (!isExact && !isWord(table.name))
    throw invalidOperation('table name invalid', `the name ${table.name} needs backquotes`);
  return table;
}

/** '.' name — as in 2.1.2, a space after the dot is error 512, and one before it 866 */
export function parseAfterDot(cursor: Cursor, isSystem = false): string {
  const blankBefore = cursor.start > cursor.previousEnd;
  cursor.expect(TokenKind.DOT, '.');
  if (cursor.postgres) return parseLabel(cursor);
  const blankAfter = cursor.start > cursor.previousEnd;
  const name =
    isSystem && cursor.optionalKeyword('tables') ? 'tables' : parseName(cursor, 'a table name');
  if (blankBefore) throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME);
  if (blankAfter) throw invalidOperation('invalid table name', 'no space may follow the dot');
  return name;
}

/** ifExists ::= ('if' 'exists')? */
export function parseIfExists(cursor: Cursor): boolean {
  if (!cursor.optionalKeyword('if')) return false;
  cursor.expectKeyword('exists');
  return true;
}

/** ifNotExists ::= ('if' 'not' 'exists')? */
export function parseIfNotExists(cursor: Cursor): boolean {
  if (!cursor.optionalKeyword('if')) return false;
  cursor.expectKeyword('not');
  cursor.expectKeyword('exists');
  return true;
}

/**
 * literal ::= ('+' | '-')? (INTEGER | FLOAT) | STRING | BOOL | 'null' | ID — a bare word is a
 * string
 */
export function parseLiteral(cursor: Cursor): Literal {
  const start = cursor.start;
  const minus = cursor.kind === TokenKind.MINUS;
  const signed = minus || cursor.kind === TokenKind.PLUS;
  if (signed) cursor.next();
  const form = literalForm(cursor, signed);
  if (form === undefined) return cursor.fail('a value');
  const text = literalText(cursor, form);
  const end = cursor.end;
  cursor.next();
  return { kind: 'literal', form, text: minus ? `-${text}` : text, start, end };
}

/** A hexadecimal integer, which only tags and INSERT values accept. */
const HEX = /^0x[\da-f]{1,16}(?!\w)/i;

/**
 * tag ::= literal | HEX | keyword | ('now' ('(' ')')? | INTEGER) (('+' | '-') DURATION)? — a bare
 * word is a string, even if it is a keyword. `TagReader` accepts the same values in an INSERT.
 */
export function parseTag(cursor: Cursor): Literal {
  const isNow = cursor.atKeyword('now');
  const literal = parsePlainTag(cursor);
  if (!isNow && literal.form !== 'integer') return literal;
  let { text } = literal;
  if (isNow && cursor.optional(TokenKind.LEFT_PAREN)) {
    cursor.expect(TokenKind.RIGHT_PAREN, ')');
    text += '()';
  }
  if (cursor.kind === TokenKind.PLUS || cursor.kind === TokenKind.MINUS) {
    text += cursor.text();
    cursor.next();
    text += cursor.text();
    cursor.expect(TokenKind.DURATION, 'a duration');
  }
  return text === literal.text
    ? literal
    : { ...literal, form: 'time', text, end: cursor.previousEnd };
}

function parsePlainTag(cursor: Cursor): Literal {
  const { kind, start, end } = cursor;
  if (isKeyword(kind) && !cursor.atKeyword('null')) {
    const text = cursor.text();
    cursor.next();
    return { kind: 'literal', form: 'string', text, start, end };
  }
  const hex =
    kind === TokenKind.ILLEGAL ? HEX.exec(cursor.slice(start, start + 20))?.[0] : undefined;
  if (hex !== undefined) {
    while (cursor.start < start + hex.length && cursor.kind !== TokenKind.END) cursor.next();
    return { kind: 'literal', form: 'integer', text: hex, start, end: start + hex.length };
  }
  const literal = parseLiteral(cursor);
  if (literal.form === 'string' || literal.form === 'null') return literal;
  // Keep the source text, so that a string tag stores +49 or False as written.
  if (kind === TokenKind.MINUS) return literal;
  const text = kind === TokenKind.PLUS ? `+${literal.text}` : cursor.slice(start, literal.end);
  return { ...literal, text };
}

function literalForm(cursor: Cursor, signed: boolean): Literal['form'] | undefined {
  if (cursor.kind === TokenKind.INTEGER) return 'integer';
  if (cursor.kind === TokenKind.FLOAT) return 'float';
  if (signed) return undefined;
  if (cursor.kind === TokenKind.STRING || cursor.kind === TokenKind.ID) return 'string';
  if (cursor.kind === TokenKind.BOOL) return 'bool';
  return cursor.atKeyword('null') ? 'null' : undefined;
}

function literalText(cursor: Cursor, form: Literal['form']): string {
  const text = cursor.text();
  if (form === 'string') return cursor.kind === TokenKind.ID ? text : cursor.stringValue();
  return form === 'bool' || form === 'null' ? text.toLowerCase() : text;
}

/** Integers saturate here, like 64-bit ones. */
const MAX_INTEGER = 2 ** 63;

/** The value of a run of digits, at most 2⁶³. */
export function integerOf(digits: string): number {
  return Math.min(Number(digits), MAX_INTEGER);
}

/** signed ::= ('+' | '-')? INTEGER | PARAMETER ('::' type)? */
export function parseSigned(cursor: Cursor): number {
  if (cursor.kind === TokenKind.PARAMETER) return parseBoundInteger(cursor);
  const minus = cursor.kind === TokenKind.MINUS;
  if (minus || cursor.kind === TokenKind.PLUS) cursor.next();
  const value = integerOf(cursor.text());
  cursor.expect(TokenKind.INTEGER, 'an integer');
  return minus ? 0 - value : value;
}

function parseBoundInteger(cursor: Cursor): number {
  const { start } = cursor;
  const parameter = takeParameter(cursor, 'int8');
  if (cursor.optional(TokenKind.COLON)) {
    cursor.expect(TokenKind.COLON, '::');
    if (!parsePostgresType(cursor).type.includes('int')) cursor.failAt(start, 'an integer');
  }
  // A tree without values is only described, and no type depends on the count.
  if (parameter === undefined) return 1;
  const text = 'text' in parameter ? parameter.text : parameter.type;
  if (!/^\d+$/.test(text)) cursor.failAt(start, `an integer of at least 0, not ${text}`);
  return integerOf(text);
}

/** columns ::= '(' column (',' column)* (',' tableKey)? ')' */
export function parseColumnList(cursor: Cursor): ColumnDefinition[] {
  const hasKey =
    cursor.postgres !== undefined &&
    !/\btags$/i.test(cursor.slice(cursor.previousEnd - 5, cursor.previousEnd));
  const columns: ColumnDefinition[] = [];
  cursor.listInParens((one) => {
    if (hasKey && columns.length > 0 && skipTableKey(one, columns[0]!.name)) return;
    columns.push(parseColumn(one));
    if (hasKey && columns.length === 1) skipKeyConstraints(one);
    if (one.atWord('composite') || one.atWord('primary'))
      one.fail(
        'a comma or ) (the timestamp is the only key, and there is no composite key: make a second key a tag)',
      );
    if (one.kind !== TokenKind.COMMA && one.kind !== TokenKind.RIGHT_PAREN)
      one.fail(
        'a comma or ) (a column has a name, a type, and only the options encode, compress and level)',
      );
  });
  return columns;
}

/** tableKey ::= 'primary' 'key' '(' name ')' — returns whether it was next */
function skipTableKey(cursor: Cursor, time: string): boolean {
  if (!cursor.atWord('primary') || cursor.peek().word !== 'key') return false;
  const { start } = cursor;
  cursor.next();
  cursor.next();
  const key = cursor.listInParens((one) => parseName(one, 'a column name'));
  if (key.length === 1 && key[0] === time) return true;
  throw syntaxError(
    `the key of a table is its first column, ${time}: declare the others of (${key.join(', ')}) as tags`,
    start,
  );
}

/** ('not' 'null')? ('primary' 'key')? — both hold for a table's first column anyway */
function skipKeyConstraints(cursor: Cursor): void {
  if (cursor.optionalKeyword('not')) cursor.expectKeyword('null');
  if (cursor.optionalWord('primary')) cursor.expectKeyword('key');
}

/** Other names of types. */
const TYPE_ALIASES: ReadonlyMap<string, string> = new Map([
  ['varchar', 'binary'],
  ['integer', 'int'],
]);

/** Whether the next name may spell a keyword: it is in backquotes, or the dialect has dropped that keyword. */
export function atAnyName(cursor: Cursor): boolean {
  if (cursor.kind !== TokenKind.ID) return cursor.kind === TokenKind.QUOTED_NAME;
  const text = cursor.text();
  return isWord(text) && keywordAt(text, 0, text.length) !== 0;
}

/** Consumes a keyword if it is next, also in a dialect that has dropped it. */
export function optionalDroppedKeyword(cursor: Cursor, word: KeywordName): boolean {
  const isNext = cursor.atAnyWord() && cursor.text().toLowerCase() === word;
  if (isNext) cursor.next();
  return isNext;
}

/** column ::= name name ('(' signed ')' | 'unsigned')? hints */
export function parseColumn(cursor: Cursor): ColumnDefinition {
  const start = cursor.start;
  const quoted = atAnyName(cursor) || cursor.postgres !== undefined;
  const name = parseName(cursor, 'a column name');
  const { type, length } = cursor.postgres
    ? parsePostgresType(cursor)
    : parseColumnType(cursor, name, start);
  const hints = parseHints(cursor);
  const end = cursor.previousEnd;
  return {
    kind: 'columnDefinition',
    name,
    quoted,
    type,
    length,
    ...(hints && { hints }),
    start,
    end,
  };
}

type ColumnType = Pick<ColumnDefinition, 'type' | 'length'>;

function parseColumnType(cursor: Cursor, name: string, start: number): ColumnType {
  const written = parseName(cursor, 'a type');
  let type = TYPE_ALIASES.get(written) ?? written;
  let length: number | undefined;
  if (cursor.optional(TokenKind.LEFT_PAREN)) {
    length = parseSigned(cursor);
    const refusal = cursor.kind === TokenKind.COMMA ? unsupportedType(type) : undefined;
    if (refusal !== undefined) throw syntaxError(`column ${name}: ${refusal}`, start);
    cursor.expect(TokenKind.RIGHT_PAREN, ')');
  } else if (cursor.optionalKeyword('unsigned')) {
    type += ' unsigned';
  }
  return { type, length };
}

/** Whether a lower-case word begins one of a column's `hints`. */
export function isHintName(word: string): word is keyof ColumnHints {
  return word === 'encode' || word === 'compress' || word === 'level';
}

/** hints ::= (('encode' | 'compress' | 'level') STRING)* — undefined if there is none */
export function parseHints(cursor: Cursor): ColumnHints | undefined {
  let hints: ColumnHints | undefined;
  for (;;) {
    const word = cursor.text().toLowerCase();
    if (!isHintName(word)) return hints;
    if (hints?.[word] !== undefined) cursor.fail(`${word} only once`);
    cursor.next();
    if (cursor.kind !== TokenKind.STRING) cursor.fail(`the value of ${word} in quotes`);
    hints = { ...hints, [word]: cursor.stringValue().toLowerCase() };
    cursor.next();
  }
}
