/** Productions for MQTT sources. They reserve no word. */
import { timeZone } from '@tdnode/common';
import type * as ast from '../ast/source.ts';
import { isWord } from '../lexer/identifier.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseIfNotExists, parseName, parseTableName, takeQuotedName } from './name.ts';

const UNITS = ['s', 'ms', 'us', 'ns'] as const;
const NAMED_LEVEL = /^\{([a-z_]\w*)(#?)\}$/i;
const PLACEHOLDER = /\{([^{}]+)\}/;
/** Brokers close the connection when a filter has one of these. */
const INVALID_IN_TOPIC = /[\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}]/u;

const CLIENT_ID = /^[!-~]{1,128}$/;
const KIB_PER_UNIT = { kb: 1, mb: 1024, gb: 1024 * 1024 };

type Clauses = Omit<ast.SourceDefinition, 'broker' | 'topic' | 'into'>;

const DEFAULTS: Clauses = {
  format: 'json',
  precision: undefined,
  rows: undefined,
  table: undefined,
  tags: [],
  columns: [],
  time: undefined,
  qos: 1,
  client: undefined,
  rejectedKiB: undefined,
};

/** A filter as the broker gets it. */
export function filterText(filter: readonly ast.TopicLevel[]): string {
  return filter.map((level) => level.filter).join('/');
}

/** Splits a template into fixed text, at the even positions, and paths, at the odd ones. */
export function templateParts(template: string): string[] {
  return template.split(PLACEHOLDER);
}

/** The paths that the clauses of a source name, also within templates. */
export function sourcePaths(source: ast.SourceDefinition): string[] {
  const { into, table, tags, columns, time } = source;
  const fields = [...tags, ...columns];
  return [
    ...[into.name, table, ...fields.map(({ alias }) => alias)].flatMap((template) =>
      templateParts(template ?? '').filter((_, i) => i % 2 === 1),
    ),
    ...fields.map(({ path }) => path),
    ...(time === undefined ? [] : [time.path]),
  ];
}

/** createSource ::= ifNotExists name definition */
export function parseCreateSource(cursor: Cursor, start: number): ast.CreateSource {
  const ifNotExists = parseIfNotExists(cursor);
  const name = parseName(cursor, 'a source name');
  const definition = parseDefinition(cursor);
  return { kind: 'createSource', ifNotExists, name, ...definition, start, end: cursor.previousEnd };
}

/**
 * alterSource ::= name (('replay' | 'discard') 'rejected' | definition | ('topic' STRING)? ('into'
 * tableName)? sourceClause*)
 */
export function parseAlterSource(cursor: Cursor, start: number): ast.AlterSource {
  const name = parseName(cursor, 'a source name');
  const change = parseChange(cursor);
  return { kind: 'alterSource', name, change, start, end: cursor.previousEnd };
}

function parseChange(cursor: Cursor): ast.AlterSource['change'] {
  if (cursor.atKeyword('from')) return parseDefinition(cursor);
  const action = (['replay', 'discard'] as const).find((word) => cursor.optionalWord(word));
  if (action !== undefined) {
    cursor.expectWord('rejected');
    return action;
  }
  const change = {
    ...(cursor.optionalKeyword('topic') && { topic: parseTopic(cursor) }),
    ...(cursor.optionalKeyword('into') && { into: parseInto(cursor) }),
    ...parseClauses(cursor),
  };
  if (Object.keys(change).length === 0)
    cursor.fail('a clause of create source, replay rejected or discard rejected');
  return change;
}

/** definition ::= 'from' name 'topic' STRING 'into' tableName sourceClause* */
function parseDefinition(cursor: Cursor): ast.SourceDefinition {
  cursor.expectKeyword('from');
  const broker = parseName(cursor, 'the name of an mqttBroker in taos.cfg');
  cursor.expectKeyword('topic');
  const topic = parseTopic(cursor);
  cursor.expectKeyword('into');
  const into = parseInto(cursor);
  const source = { broker, topic, into, ...DEFAULTS, ...parseClauses(cursor) };
  checkFormat(cursor, source);
  return source;
}

function parseInto(cursor: Cursor): ast.SourceDefinition['into'] {
  const into = parseTableName(cursor);
  checkTemplate(cursor, into.start, into.name);
  return into;
}

function parseTopic(cursor: Cursor): ast.TopicLevel[] {
  const { start } = cursor;
  const text = parseText(cursor, 'a topic filter in quotes');
  if (INVALID_IN_TOPIC.test(text)) cursor.failAt(start, 'a topic filter of printable characters');
  const names = new Set<string>();
  const levels = text.split('/').map((level): ast.TopicLevel => {
    const [, name, rest] = NAMED_LEVEL.exec(level) ?? [];
    if (name === undefined) {
      if (level !== '+' && level !== '#' && /[+#{}]/.test(level))
        cursor.failAt(start, 'topic levels that are each +, #, {name}, {name#} or plain text');
      return { filter: level, name };
    }
    if (names.has(name)) cursor.failAt(start, `only one topic level named ${name}`);
    names.add(name);
    return { filter: rest === '' ? '+' : '#', name };
  });
  if (levels.slice(0, -1).some(({ filter }) => filter === '#'))
    cursor.failAt(start, '# only in the last topic level');
  return levels;
}

/** The clauses may come in any order, each once. */
function parseClauses(cursor: Cursor): Partial<Clauses> {
  let clauses: Partial<Clauses> = {};
  const seen = new Set<string>();
  for (;;) {
    const word = cursor.text().toLowerCase();
    const parse = CLAUSES.get(word);
    if (parse === undefined) return clauses;
    if (seen.has(word)) cursor.fail(`${word} only once`);
    seen.add(word);
    cursor.next();
    clauses = { ...clauses, ...parse(cursor) };
  }
}

const CLAUSES = new Map<string, (cursor: Cursor) => Partial<Clauses>>([
  ['format', parseFormat],
  ['rows', (cursor) => ({ rows: parsePath(cursor, false) })],
  ['table', parseTable],
  ['tags', (cursor) => ({ tags: parseFields(cursor, false) })],
  ['columns', (cursor) => ({ columns: parseFields(cursor, true) })],
  ['time', parseTime],
  ['qos', (cursor) => ({ qos: parseChoice(cursor, ['0', '1']) === '0' ? 0 : 1 })],
  ['client', (cursor) => ({ client: parseClientId(cursor) })],
  ['keep', parseKeep],
]);

/** The string after `client`. */
export function parseClientId(cursor: Cursor): string {
  const { start } = cursor;
  const id = parseText(cursor, 'a client id in quotes');
  if (!CLIENT_ID.test(id))
    cursor.failAt(start, 'a client id of up to 128 visible ASCII characters');
  return id;
}

/** 'keep' 'rejected' INTEGER ('kb' | 'mb' | 'gb') */
function parseKeep(cursor: Cursor): Partial<Clauses> {
  cursor.expectWord('rejected');
  const size = cursor.text();
  if (!/^\d{1,9}$/.test(size)) cursor.fail('a size such as 64 mb, with a space before the unit');
  cursor.next();
  return { rejectedKiB: Number(size) * KIB_PER_UNIT[parseChoice(cursor, ['kb', 'mb', 'gb'])] };
}

/** 'format' ('json' | 'value' | 'line' ('precision' unit)?) */
function parseFormat(cursor: Cursor): Partial<Clauses> {
  const format = parseChoice(cursor, ['json', 'value', 'line']);
  const hasPrecision = format === 'line' && cursor.optionalKeyword('precision');
  return { format, precision: hasPrecision ? parseChoice(cursor, UNITS) : undefined };
}

/** 'table' template */
function parseTable(cursor: Cursor): Partial<Clauses> {
  return { table: parseTemplate(cursor) };
}

/** 'time' path 'as' (unit | 'iso' ('timezone' STRING)?) */
function parseTime(cursor: Cursor): Partial<Clauses> {
  const path = parsePath(cursor, false);
  if (!cursor.optionalKeyword('as')) cursor.fail('as, and then s, ms, us, ns or iso');
  const form = parseChoice(cursor, [...UNITS, 'iso']);
  const hasZone = form === 'iso' && cursor.optionalWord('timezone');
  const zone = hasZone ? parseText(cursor, 'a time zone in quotes') : undefined;
  if (zone !== undefined) timeZone(zone); // throws if it is unknown
  return { time: { path, form, zone } };
}

/** fields ::= '(' path ('as' template)? (',' …)* ')' */
function parseFields(cursor: Cursor, allowsStar: boolean): ast.SourceField[] {
  const names = new Set<string>();
  return cursor.listInParens(() => {
    const { start } = cursor;
    const path = parsePath(cursor, allowsStar);
    const alias = cursor.optionalKeyword('as') ? parseTemplate(cursor) : undefined;
    if (names.has(alias ?? path)) cursor.failAt(start, 'a name that is not in the list yet');
    names.add(alias ?? path);
    return { path, alias };
  });
}

/** path ::= key ('.' key)* — keeps its case; any word is a key, even a keyword */
function parsePath(cursor: Cursor, allowsStar: boolean): string {
  const { start } = cursor;
  const keys = [parseKey(cursor)];
  while (cursor.optional(TokenKind.DOT)) keys.push(parseKey(cursor));
  const path = keys.join('.');
  if (
    path
      .split('.')
      .slice(0, allowsStar ? -1 : undefined)
      .includes('*')
  )
    cursor.failAt(start, '* only at the end of a path in columns');
  return path;
}

function parseKey(cursor: Cursor): string {
  if (cursor.kind === TokenKind.QUOTED_NAME) return takeQuotedName(cursor);
  const key = cursor.text();
  if (key !== '*' && !isWord(key)) return parseText(cursor, 'a field or a topic level');
  cursor.next();
  return key;
}

/** template ::= STRING | name — a string keeps its case, as the paths in it must */
function parseTemplate(cursor: Cursor): string {
  const { start, kind } = cursor;
  const template = kind === TokenKind.STRING ? parseText(cursor, 'a name') : parseName(cursor);
  checkTemplate(cursor, start, template);
  return template;
}

function checkTemplate(cursor: Cursor, start: number, template: string): void {
  if (templateParts(template).some((part) => /[{}\p{Cc}]/u.test(part)))
    cursor.failAt(start, 'a printable name with braces only around a field or a topic level');
}

/** Only JSON has fields to choose from; the other formats have one path besides the topic levels. */
function checkFormat(cursor: Cursor, source: ast.SourceDefinition): void {
  const { format, topic, into, tags, columns, time } = source;
  if (format === 'json') return;
  if (source.rows !== undefined) cursor.failAt(into.start, 'format json, which rows needs');
  if (format === 'line' && (tags.length > 0 || columns.length > 0 || time !== undefined))
    cursor.failAt(into.start, 'no tags, columns or time clause, since lines have their own');
  const own = format === 'line' ? 'measurement' : 'value';
  const known = new Set([own, '*', ...topic.map(({ name }) => name)]);
  const unknown = sourcePaths(source).find((path) => !known.has(path));
  if (unknown !== undefined)
    cursor.failAt(into.start, `${own} or a named topic level instead of ${unknown}`);
}

/** One of the words, with or without quotes. */
function parseChoice<const T extends string>(cursor: Cursor, words: readonly T[]): T {
  const text = cursor.kind === TokenKind.STRING ? cursor.stringValue() : cursor.text();
  const word = words.find((one) => one === text.toLowerCase());
  if (word === undefined) cursor.fail(`${words.slice(0, -1).join(', ')} or ${words.at(-1)}`);
  cursor.next();
  return word;
}

/** A string that is not empty. */
function parseText(cursor: Cursor, what: string): string {
  const text = cursor.kind === TokenKind.STRING ? cursor.stringValue() : '';
  if (text === '') cursor.fail(what);
  cursor.next();
  return text;
}
