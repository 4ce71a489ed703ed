/**
 * Whitespace between tokens and the case of keywords never change what a corpus statement means: not for the parser, not for
 * the parse cache, and not for the byte-level INSERT parser.
 */
import { SqlType, TaosError, seededRandom, timeZone, typeName, typeWidth } from '@tdnode/common';
import type { Column, Random } from '@tdnode/common';
import { expect, test } from 'vitest';
import { isInsert, readCorpus, type Recorded } from '../test/corpus.ts';
import { InsertParser, ParseCache, parseStatement, decodeName } from './index.ts';
import type {
  ColumnDefinition,
  InsertCatalog,
  InsertName,
  Statement,
  TableSchema,
} from './index.ts';
import { Lexer } from './lexer/lexer.ts';
import { FIRST_KEYWORD, TokenKind } from './lexer/token-kind.ts';

const RANDOM_LAYOUTS = 2;
const GAPS = [' ', '  ', '\t', '\n', '\r\n', ' \n\t '];
/** Longer statements test size limits, which whitespace counts against. */
const MAX_LENGTH = 20_000;

interface Token {
  readonly text: string;
  readonly kind: number;
  /** The whitespace and comments before it. */
  readonly gap: string;
}

function tokensOf(sql: string): Token[] {
  const lexer = new Lexer(sql);
  const tokens: Token[] = [];
  do {
    const from = lexer.end;
    lexer.advance();
    const { kind, start } = lexer;
    const end = kind === TokenKind.END ? sql.length : lexer.end;
    tokens.push({ text: sql.slice(start, end), kind, gap: sql.slice(from, start) });
  } while (lexer.kind !== TokenKind.END);
  return tokens;
}

const isWord = ({ text }: Token): boolean => /^\w/.test(text);
const isPunctuation = ({ text }: Token): boolean => /^[(),;]$/.test(text);

/** Whether the dialect gives a meaning to the gap before token `i`, or to its absence, so that it must stay as written. */
function isFixed(tokens: readonly Token[], i: number, isOfInsert: boolean): boolean {
  const [before, token] = [tokens[i - 1], tokens[i]!];
  if (/[^ \t\r\n]/.test(token.gap)) return true;
  if (before === undefined) return false;
  // `db.table` is one name, and `5.` or `0x1F` one literal.
  const kinds = [before.kind, token.kind];
  if (kinds.includes(TokenKind.DOT) || kinds.includes(TokenKind.ILLEGAL)) return true;
  if (token.gap === '' && isWord(before) && isWord(token)) return true;
  // In a row, `-5` is a value and `- 5` is not.
  const isNumber = token.kind === TokenKind.INTEGER || token.kind === TokenKind.FLOAT;
  return isOfInsert && isNumber && /^[+-]$/.test(before.text);
}

/** Whether the word stands where a value does: as a string, it keeps its case. */
function isValue(tokens: readonly Token[], i: number): boolean {
  const [before, after] = [tokens[i - 1]?.text ?? '', tokens[i + 1]?.text ?? ''];
  if (tokens[i]!.text.toLowerCase() === 'null') return false;
  return /^[(,=]$/.test(before) && /^[),;]?$/.test(after);
}

/** The statement with the fewest gaps, with a gap at every token, and with random gaps and keyword case. */
function layoutsOf(sql: string, random: Random): string[] {
  const tokens = tokensOf(sql);
  const isOfInsert = isInsert(sql);
  const pick = (): string => GAPS[Math.floor(random.next() * GAPS.length)]!;
  const layout = (density: number, upperCase: number): string =>
    tokens
      .map((token, i) => {
        const before = tokens[i - 1];
        const isOptional =
          token.gap === '' || before === undefined || isPunctuation(token) || isPunctuation(before);
        const chosen = isOptional && random.next() >= density ? '' : pick();
        const gap = isFixed(tokens, i, isOfInsert) ? token.gap : chosen;
        const isKeyword = token.kind >= FIRST_KEYWORD || token.kind === TokenKind.BOOL;
        if (!isKeyword || isValue(tokens, i)) return gap + token.text;
        const recase = (letter: string): string =>
          random.next() < upperCase ? letter.toUpperCase() : letter.toLowerCase();
        return gap + token.text.replaceAll(/./g, recase);
      })
      .join('');
  const mixed = Array.from({ length: RANDOM_LAYOUTS }, () => layout(0.5, 0.5));
  return [layout(0, 0), layout(1, 1), ...mixed];
}

/** The result as JSON, or the error code. */
function outcomeOf(run: () => unknown): string {
  try {
    return JSON.stringify(run(), function (this: object, key, value: unknown) {
      if (key === 'start' || key === 'end' || key === 'shape') return undefined;
      // The name of a result column is the text of its expression, whitespace included.
      if (key === 'text' && ('expression' in this || 'select' in this))
        return String(value).replaceAll(/\s/g, '');
      if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1');
      return typeof value === 'bigint' ? String(value) : value;
    });
  } catch (error) {
    if (error instanceof TaosError) return `error ${error.code}`;
    throw error;
  }
}

/** Describes the first layout of a statement that `run` reads differently, if there is one. */
function differences(
  { id, sql }: Recorded,
  random: Random,
  run: (sql: string) => unknown,
  expected = outcomeOf(() => run(sql)),
): string[] {
  for (const layout of layoutsOf(sql, random)) {
    const outcome = outcomeOf(() => run(layout));
    if (outcome !== expected)
      return [`${id}: ${JSON.stringify(layout.slice(0, 300))} gives ${outcome.slice(0, 200)}`];
  }
  return [];
}

function columnOf({ name, type: written, length }: ColumnDefinition, index: number): Column {
  const type =
    Object.values(SqlType).find((one) => typeName(one).toLowerCase() === written) ?? SqlType.INT;
  return { name, type, bytes: length ?? typeWidth(type), colId: index + 1 };
}

/** The tables that the corpus has created so far, by name, all in one database. */
class CorpusCatalog implements InsertCatalog {
  generation = 0;
  readonly #ordinals = new Map<string, number>();
  readonly #tables: { readonly schema: TableSchema; readonly isStable: boolean }[] = [];

  learn(statement: Statement): void {
    if (statement.kind === 'createChildTables') {
      for (const { table, stable: supertable } of statement.entries)
        this.addChild(table.name, supertable.name);
    } else if (statement.kind === 'createTable' || statement.kind === 'createStable') {
      const isSupertable = statement.kind === 'createStable';
      const columns = statement.columns.map(columnOf);
      if (columns[0]?.type !== SqlType.TIMESTAMP) return;
      const schema = {
        version: 1,
        columns,
        tags: isSupertable ? statement.tags.map(columnOf) : [],
      };
      const ordinal = this.#tables.length;
      const rest = {
        ordinal,
        schemaUid: ordinal,
        precision: 'ms',
        update: 0,
        database: 0,
      } as const;
      this.#add(statement.table.name, { schema, ...rest }, isSupertable);
    }
  }

  addChild(name: string, supertable: string): void {
    const ordinal = this.#ordinals.get(supertable);
    if (ordinal !== undefined) this.#add(name, this.schema(ordinal), false);
  }

  #add(name: string, schema: TableSchema, isSupertable: boolean): void {
    this.#ordinals.set(name, this.#tables.push({ schema, isStable: isSupertable }) - 1);
    this.generation++;
  }

  findDatabase = (): number => 0;
  findTable = (_: number, name: InsertName): number => this.#ordinals.get(decodeName(name)) ?? -1;
  databaseName = (): string => 'd';
  isSupertable = (table: number): boolean => this.#tables[table]!.isStable;
  uid = (table: number): number => table + 1;
  vgId = (): number => 2;
  schema = (table: number): TableSchema => this.#tables[table]!.schema;
}

const corpus = readCorpus().filter(({ sql }) => sql.length <= MAX_LENGTH);
const parsed = corpus.filter(({ sql }) => !isInsert(sql));

test('the parser builds the same tree from every layout', () => {
  const random = seededRandom(1);
  expect(
    parsed.flatMap((one) => differences(one, random, (sql) => parseStatement(sql, { dialect: 2 }))),
  ).toEqual([]);
  expect(parsed.length).toBeGreaterThan(3000);
});

test('the parse cache returns that tree too', () => {
  const random = seededRandom(2);
  const cache = new ParseCache();
  // A select is cached when it is seen twice, and served from the cache the third time.
  const cached = (sql: string): Statement =>
    [sql, sql, sql].map((one) => cache.parse(one, { dialect: 2 }))[2]!;
  const selects = parsed.filter(({ sql, code }) => code === 0 && /^select/i.test(sql));
  const wrong = selects.flatMap((one) =>
    differences(
      one,
      random,
      cached,
      outcomeOf(() => parseStatement(one.sql, { dialect: 2 })),
    ),
  );
  expect(wrong).toEqual([]);
  expect(selects.length).toBeGreaterThan(1000);
});

test('the INSERT parser reads the same tags and rows from every layout', () => {
  const random = seededRandom(3);
  const catalog = new CorpusCatalog();
  const parser = new InsertParser(catalog);
  const context = { databaseName: 'd', database: 0, zone: timeZone('UTC'), nowMs: 1.6e12 };
  const parse = (sql: string) => parser.parse(new TextEncoder().encode(sql), context);
  const wrong: string[] = [];
  const counts = { rows: 0, children: 0 };
  for (const recorded of corpus) {
    const { sql, code } = recorded;
    if (!isInsert(sql)) {
      if (code === 0 && /^create/i.test(sql)) catalog.learn(parseStatement(sql, { dialect: 2 }));
      continue;
    }
    wrong.push(...differences(recorded, random, parse));
    if (outcomeOf(() => parse(sql)).startsWith('error')) continue;
    const result = parse(sql);
    if (result.kind === 'rows') {
      counts.rows++;
    } else if (result.needs.children.length > 0) {
      // The first pass yields the tags of the tables to create; the second reads their rows.
      counts.children++;
      for (const { name, supertable } of result.needs.children) catalog.addChild(name, supertable);
      wrong.push(...differences(recorded, random, parse));
    }
  }
  expect(wrong).toEqual([]);
  expect(counts.rows).toBeGreaterThan(300);
  expect(counts.children).toBeGreaterThan(20);
});
