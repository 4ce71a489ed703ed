/** Names, words, literals and definitions as SQL. */
import type {
  ColumnDefinition,
  ColumnHints,
  Literal,
  Option,
  TableName,
  Word,
} from '../ast/name.ts';
import { hasControlCharacter, isIdentifier } from '../lexer/identifier.ts';
import { fallsBackToName, keywordAt } from '../lexer/keyword.ts';
import { quote, quoteEscaped, quoteName } from '../lexer/quoted.ts';

/**
 * A name that parses back unchanged: bare if it is a lower-case identifier, otherwise in
 * backquotes.
 */
export function printName(name: string): string {
  const isPlain = (isIdentifier(name) && name === name.toLowerCase()) || name === 'tbname';
  return isPlain || needsItsBrackets(name) ? name : quoteName(name);
}

/** `[a]` is a name with its brackets. It may have control characters, which no quotes accept. */
function needsItsBrackets(name: string): boolean {
  return /^\[[^\]]*\]$/u.test(name) && hasControlCharacter(name);
}

/** A type or a fill mode: bare if the grammar accepts the word there, even if it is a keyword. */
export function printWordName(name: string): string {
  const isBare = name === name.toLowerCase() && fallsBackToName(keywordAt(name, 0, name.length));
  return isBare ? name : printName(name);
}

/** `db.name` or `name`. */
export function printTableName({ db, name }: Pick<TableName, 'db' | 'name'>): string {
  return db === undefined ? printName(name) : `${printName(db)}.${printName(name)}`;
}

/** A password, privilege, endpoint or value. */
export function printWord({ text, quoted }: Word): string {
  return quoted ? quoteEscaped(text) : text;
}

/** An endpoint or a dnode id. The tree does not record whether it was quoted. */
export function printDnode(text: string): string {
  return isIdentifier(text) || /^\d+$/.test(text) ? text : quoteEscaped(text);
}

/** A literal of an option or tag, quoted where it was a string. */
export function printLiteral({ form, text }: Pick<Literal, 'form' | 'text'>): string {
  return form === 'string' ? quoteEscaped(text) : text;
}

/** `(a int, b binary(8))` without the parentheses. */
export function printColumns(columns: readonly ColumnDefinition[]): string {
  return columns.map((column) => printColumn(column) + printHints(column.hints)).join(', ');
}

/** Each hint with a leading space. */
export function printHints(hints: ColumnHints = {}): string {
  return Object.entries<string>({ ...hints })
    .map(([name, value]) => ` ${name} ${quoteEscaped(value)}`)
    .join('');
}

function printColumn(column: ColumnDefinition): string {
  return `${printDefined(column.name, column.quoted)} ${printType(column)}`;
}

/** The type of a column or cast. The parser takes any name for it, so it may need backquotes. */
export function printType({ type, length }: Pick<ColumnDefinition, 'type' | 'length'>): string {
  if (length !== undefined) return `${printWordName(type)}(${length})`;
  const signed = /^(.+) unsigned$/u.exec(type)?.[1];
  return signed === undefined ? printWordName(type) : `${printWordName(signed)} unsigned`;
}

/**
 * A name being defined. Only backquotes make a non-identifier valid, so they are printed only if
 * the original had them.
 */
export function printDefined(name: string, quoted: boolean): string {
  if (quoted) return quoteName(name);
  const isPlain = isIdentifier(name) || fallsBackToName(keywordAt(name, 0, name.length));
  return isPlain || needsItsBrackets(name) ? name : quote(name);
}

/** All options, each with a leading space. */
export function printOptions(options: readonly Option[]): string {
  return options.map((option) => ` ${printOption(option)}`).join('');
}

function printOption({ name, values }: Option): string {
  // These have a string only where the statement had a bare word.
  const takesWords = name === 'state' || name === 'keep';
  const printValue = (value: Literal): string =>
    takesWords && value.form === 'string' ? printName(value.text) : printLiteral(value);
  return `${name} ${values.map(printValue).join(', ')}`;
}
