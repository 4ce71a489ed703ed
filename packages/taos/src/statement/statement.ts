/**
 * Parses the shell's own syntax: its commands (`quit`, `clear`, `set`, `source`, `insert … file`)
 * and the output suffixes of SQL statements (`\G`, `>> file`). Pure.
 */
import { dialectNamed, type SqlDialect } from '@tdnode/common';
import { MASKED_CHAR, isInsertSelect, masked, outlineOf, type Masked } from '@tdnode/sql';

/** How and where a result is printed. */
export type Output =
  | { readonly kind: 'table' }
  | { readonly kind: 'vertical' }
  | { readonly kind: 'file'; readonly path: string };

/** A file to import into one table. */
export interface FileSource {
  /** The text between `insert into` and `file`: the table, with optional tags and columns. */
  readonly target: string;
  readonly path: string;
  /** From `with (name='value', …)`. */
  readonly options: FileOptions;
}

/** The options after a file's name, by their lower-case names. */
export type FileOptions = Readonly<Record<string, string>>;

/** A statement as the shell understands it. */
export type Statement =
  | { readonly kind: 'empty' | 'quit' | 'clear' | 'showDialect' }
  | { readonly kind: 'help'; /** Empty for the shell's own commands. */ readonly subject: string }
  | { readonly kind: 'setWidth'; /** undefined: the default. */ readonly width: number | undefined }
  | {
      readonly kind: 'setDialect';
      /** undefined: the default. */ readonly dialect: SqlDialect | undefined;
    }
  | { readonly kind: 'source'; readonly path: string; readonly options: FileOptions }
  /** A malformed shell command. */
  | { readonly kind: 'invalid'; readonly reason: string }
  | { readonly kind: 'insertFiles'; readonly sources: readonly FileSource[] }
  | {
      readonly kind: 'sql';
      readonly sql: string;
      readonly output: Output;
      /** A select without LIMIT, of which a terminal shows only the first rows. */
      readonly isLong: boolean;
      /** `use`, which prints its own message. */
      readonly isUse: boolean;
      /** `subscribe`, whose result has no end. */
      readonly isLive: boolean;
    };

const QUIT = /^\s*(?:quit|q|exit)\s*$/i;
const CLEAR = /^\s*clear\s*$/i;
const HELP = /^\s*(?:help|\?)(?<subject>\s[^]*)?$/i;
const SET_WIDTH = /^\s*set\s+max_binary_display_width\s+(default|[1-9]\d{0,8})\s*$/i;
const SET_DIALECT = /^set\s+dialect\b(.*)/is;
const SOURCE = /^source\s+(\S.*)/is;
/** One `name='value'`; a word or number needs no quotes. */
const OPTION =
  /\s*(\w+)\s*=\s*('(?:[^'\\]|''|\\[^])*'|"(?:[^"\\]|""|\\[^])*"|[\w/+-]+)\s*(?:,|$)/gy;

/** Parses one statement, given without its semicolon. */
export function readStatement(text: string): Statement {
  const whole = masked(text);
  const { mask } = whole;
  if (mask.trim() === '') return { kind: 'empty' };
  if (QUIT.test(text)) return { kind: 'quit' };
  if (CLEAR.test(text)) return { kind: 'clear' };
  const help = HELP.exec(text);
  if (help !== null) return { kind: 'help', subject: help.groups!['subject']?.trim() ?? '' };
  const width = SET_WIDTH.exec(text)?.[1];
  if (width !== undefined) {
    const isDefault = width.toLowerCase() === 'default';
    return { kind: 'setWidth', width: isDefault ? undefined : Number(width) };
  }
  // Comments may precede a command.
  const command = text.slice(mask.search(/\S/));
  const dialect = SET_DIALECT.exec(command)?.[1];
  if (dialect !== undefined) return setDialect(dialect.trim());
  const source = SOURCE.exec(command)?.[1]?.trimEnd();
  if (source === undefined) return fileImport(whole) ?? forServer(whole);
  const clause = source.endsWith(')') ? /\swith\s*\(/i.exec(source) : null;
  const list = clause === null ? '' : source.slice(clause.index + clause[0].length, -1);
  const options = fileOptions(list);
  return options === undefined
    ? badOptions(list)
    : { kind: 'source', path: unquoted(source.slice(0, clause?.index).trimEnd()), options };
}

function setDialect(value: string): Statement {
  if (value === '') return { kind: 'showDialect' };
  if (value.toLowerCase() === 'default') return { kind: 'setDialect', dialect: undefined };
  const dialect = dialectNamed(value);
  return dialect === undefined
    ? { kind: 'invalid', reason: `'${value}' is not an SQL dialect: use 2, 3, 3.3 or default` }
    : { kind: 'setDialect', dialect };
}

/** Whether the text is complete without a semicolon. */
export function standsAlone(text: string): boolean {
  return QUIT.test(text) || CLEAR.test(text) || HELP.test(text) || endsVertically(text);
}

/** Whether `\G` ends the text. */
function endsVertically(text: string): boolean {
  return /\\g\s*$/i.test(masked(text).mask);
}

function forServer({ text, mask }: Masked): Statement {
  const redirect = mask.indexOf('>>');
  const vertical = /\\g/i.exec(mask)?.index ?? -1;
  let output: Output = { kind: 'table' };
  let end = text.length;
  if (redirect >= 0) {
    output = { kind: 'file', path: unquoted(text.slice(redirect + 2).trim()) };
    end = redirect;
  } else if (vertical >= 0) {
    output = { kind: 'vertical' };
    end = vertical;
  }
  const sql = withPlainSpaces(text.slice(0, end).trim());
  const { verb, isUnlimitedQuery } = outlineOf(sql);
  const isLong = isUnlimitedQuery && output.kind === 'table';
  return { kind: 'sql', sql, output, isLong, isUse: verb === 'use', isLive: verb === 'subscribe' };
}

/**
 * Parses `insert into t file 'a' [with (…)] [u file 'b' …]`. Returns undefined if there is no FILE
 * clause.
 */
function fileImport({ text, mask }: Masked): Statement | undefined {
  const into = /^\s*(?:insert|import)\s+(?:or\s+(ignore|replace)\s+)?into\s+/i.exec(mask);
  if (into === null || /\bvalues\b/i.test(mask) || isInsertSelect(text)) return undefined;
  const rule = into[1]?.toLowerCase();
  const implied = rule === undefined ? {} : { overwrite: rule === 'replace' ? 'yes' : 'no' };
  const sources: FileSource[] = [];
  let from = into[0].length;
  // Backtracking: all after the path is optional, and a list ends at the next parenthesis.
  const clause = new RegExp(
    `(?<=[\\s)${MASKED_CHAR}])file(?:\\s+|(?=${MASKED_CHAR}))(?<path>${MASKED_CHAR}+|[^\\s,;()]+)\\s*(?:with\\s*\\((?<list>[^()]*)\\)\\s*)?,?`,
    'dgi',
  );
  for (const found of mask.matchAll(clause)) {
    const { path, list } = found.indices!.groups!;
    const target = withPlainSpaces(text.slice(from, found.index).trim());
    if (target === '') return undefined;
    const listed = list === undefined ? '' : text.slice(...list);
    const options = fileOptions(listed);
    if (options === undefined) return badOptions(listed);
    sources.push({
      target,
      path: unquoted(text.slice(...path!)),
      options: { ...implied, ...options },
    });
    from = found.index + found[0].length;
  }
  if (sources.length === 0) return undefined;
  return mask.slice(from).trim() === ''
    ? { kind: 'insertFiles', sources }
    : badOptions(text.slice(from));
}

/** Undefined if the list is malformed. */
function fileOptions(list: string): FileOptions | undefined {
  const found = Array.from(list.matchAll(OPTION));
  const length = found.reduce((sum, [all]) => sum + all.length, 0);
  if (list.slice(length).trim() !== '') return undefined;
  return Object.fromEntries(
    found.map(([, name, value]) => [name!.toLowerCase(), optionValue(value!)]),
  );
}

function optionValue(token: string): string {
  const quote = token[0]!;
  if (quote !== "'" && quote !== '"') return token;
  return token
    .slice(1, -1)
    .replaceAll(quote === '"' ? /\\(['"\\])|"(")/g : /\\(['"\\])|'(')/g, '$1$2');
}

function badOptions(text: string): Statement {
  return {
    kind: 'invalid',
    reason: `expected options as in with (name='value', …), found: ${text.trim()}`,
  };
}

function unquoted(text: string): string {
  const quoted = /^(['"])(.*)\1$/s.exec(text);
  return quoted === null ? text : quoted[2]!;
}

/** Replaces the no-break and other Unicode spaces of pasted text, outside strings and quoted names. */
function withPlainSpaces(sql: string): string {
  let mask: string | undefined;
  return sql.replaceAll(/[\u00a0\u2000-\u200a\u202f\u205f\u3000]/g, (space, at: number) => {
    mask ??= masked(sql).mask;
    return mask[at] === MASKED_CHAR ? space : ' ';
  });
}
