import {
  ErrorCode,
  ErrorCode3,
  TaosError,
  assert,
  cutText,
  isSqlDialect,
  syntaxError,
  traitsOf,
  withEscapedWildcards,
  type SqlDialect,
} from '@tdnode/common';
import { literalNode, type Bindings } from '../ast/bound.ts';
import type { TableName } from '../ast/name.ts';
import type { Expression, NumberLiteral, SelectStatement, StringLiteral } from '../ast/query.ts';
import { LenientLexer } from '../lexer/lenient-lexer.ts';
import { Keyword, POSTGRES_RESERVED, fallsBackToName, isKeyword } from '../lexer/keyword.ts';
import type { KeywordName } from '../lexer/keyword.ts';
import { Lexer } from '../lexer/lexer.ts';
import { textOf } from '../lexer/quoted.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { ContextualWord } from '../lexer/words.ts';
import { PostgresLexer } from '../postgres/lexer.ts';
import type { Parameter } from '../postgres/parameter.ts';
import type { ParameterTypes } from '../postgres/parameter-types.ts';
import { postgresString } from '../postgres/strings.ts';

const RESERVED_IN_POSTGRES: ReadonlySet<number> = new Set(
  POSTGRES_RESERVED.map((word) => Keyword[word]),
);

/** How a text is read. It has no meaning without a dialect, so there is no default. */
export type ParseOptions = (TdengineSyntax | PostgresSyntax) & ParseSettings;

interface TdengineSyntax {
  /** Decides the escapes in strings, and which names need quotes. */
  readonly dialect: SqlDialect;
  readonly postgres?: undefined;
}

/**
 * The tree has PostgreSQL's names of types and functions, and package `postgres` translates it before
 * it is planned or printed.
 */
interface PostgresSyntax {
  readonly postgres: {
    /** The values of `$1`, `$2` and so on. One that has none becomes a `ParameterReference`. */
    readonly parameters: readonly Parameter[];
    /** Gets the types of the parameters that are counts or durations of clauses. */
    readonly types?: ParameterTypes;
  };
}

/** The default limits allow everything that 2.1.2 accepts. */
interface ParseSettings {
  readonly bindings?: Bindings | undefined;
  /** The keys of `partition by` may have aliases, as in a stream. In dialect 3.3 they always may. */
  readonly hasKeyAliases?: boolean;
  /** Gets every name of a table, supertable or view. */
  readonly tableNames?: TableName[];
  /** In characters; a longer statement fails with 537. Default 1048576. */
  readonly maxSqlLength?: number;
  /** A statement with more tokens fails with 534. Default 1048576. */
  readonly maxTokens?: number;
  /** The nesting depth of parentheses, calls and subqueries. Default 100. */
  readonly maxDepth?: number;
  /**
   * The height of an expression tree, as in `a + a + a + …`; chains of `and` and `or` are balanced.
   * The limit makes recursion over trees safe. Default 512.
   */
  readonly maxHeight?: number;
}

/** One entry of a `with` clause. */
export interface CommonTable {
  readonly name: string;
  readonly columns: readonly string[] | undefined;
  readonly select: SelectStatement;
  /** Its length in characters and its depth, including the entries that it refers to. */
  readonly length: number;
  readonly depth: number;
}

/**
 * The token cursor of the recursive descent parser.
 *
 * Productions are functions `parseX(cursor)` with one token of lookahead (two after unreserved
 * words) and no backtracking. A production that does not match throws TaosError 534 with the
 * offending token and its position.
 */
export class Cursor {
  /** Kind of the current token. */
  kind: number = TokenKind.END;
  /** Characters `[start, end)` of the current token. */
  start = 0;
  end = 0;
  /** The end of the previous token, which is the end of a node that has just been parsed. */
  previousEnd = 0;
  /** Height of the expression parsed last; a leaf has 0. */
  height = 0;
  /** The number of `and` and `or` operators consumed so far. */
  conditions = 0;
  /** The number of arithmetic operators and functions consumed so far. */
  operations = 0;
  /** The number of selects that enclose the current token, excluding the outermost. */
  selects = 0;
  /** The number of pivots consumed so far. */
  pivots = 0;
  /** The statement's words that precede a dot, once `isUsedAsQualifier` has needed them. */
  qualifiers: ReadonlySet<string> | undefined;
  /** The common table expressions in scope; a later one hides an earlier one of the same name. */
  commonTables: readonly CommonTable[] = [];
  /** Characters that references to common table expressions have added to the statement. */
  inlinedLength = 0;
  /** The longest chain of common table expressions that the current select refers to. */
  inlinedDepth = 0;
  /**
   * Parses a select in parentheses. The select grammar injects it, to avoid an import cycle with
   * the expression grammar.
   */
  parseSubquery: ((cursor: Cursor) => SelectStatement) | undefined = undefined;

  /** The items of the array parameters consumed so far. */
  arrayItems = 0;
  /** As in `ParseOptions`. */
  hasKeyAliases: boolean;
  readonly postgres: ParseOptions['postgres'];
  readonly tableNames: TableName[] | undefined;

  private readonly lexer: Lexer;
  private readonly bindings: Bindings | undefined;
  private readonly maxDepth: number;
  private readonly maxHeight: number;
  readonly dialect: SqlDialect;
  /** Whether only opening parentheses separate `like` from the current token. */
  private isAfterLike = false;
  private tokensLeft: number;
  private depth = 0;

  constructor(sql: string, options: ParseOptions) {
    const maxSqlLength = options.maxSqlLength ?? 1_048_576;
    if (sql.length > maxSqlLength) {
      throw new TaosError(ErrorCode.TSC_EXCEED_SQL_LIMIT, undefined, {
        detail: `the statement has ${sql.length} characters, ${maxSqlLength} are allowed`,
      });
    }
    this.postgres = options.postgres;
    this.bindings = options.bindings;
    this.tableNames = options.tableNames;
    this.hasKeyAliases = options.hasKeyAliases ?? false;
    // PostgreSQL's syntax has its own lexer, and otherwise extends the grammar of dialect 2.
    this.dialect = options.postgres === undefined ? options.dialect : 2;
    assert(isSqlDialect(this.dialect), 'a text is parsed in a dialect');
    this.lexer = this.newLexer(sql);
    this.maxDepth = options.maxDepth ?? 100;
    this.maxHeight = options.maxHeight ?? 512;
    this.tokensLeft = options.maxTokens ?? 1_048_576;
    this.next();
  }

  private newLexer(sql: string): Lexer {
    if (this.postgres) return new PostgresLexer(sql);
    return traitsOf(this.dialect).hasLenientSyntax ? new LenientLexer(sql) : new Lexer(sql);
  }

  /** Moves to the next token. */
  next(): void {
    const lexer = this.lexer;
    this.previousEnd = lexer.end;
    if (this.kind !== TokenKind.LEFT_PAREN)
      this.isAfterLike =
        this.kind === Keyword.like || (this.end - this.start === 5 && this.atWord('ilike'));
    lexer.advance();
    this.kind = lexer.kind;
    this.start = lexer.start;
    this.end = lexer.end;
    if (this.tokensLeft-- <= 0) this.fail('a shorter statement');
  }

  /**
   * The token after the current one, with its text in lower case. Used to distinguish an unreserved
   * word from a name.
   */
  peek(): { readonly kind: number; readonly word: string } {
    const lexer = this.newLexer(this.lexer.text);
    lexer.end = this.end;
    lexer.advance();
    return { kind: lexer.kind, word: this.slice(lexer.start, lexer.end).toLowerCase() };
  }

  /** A new lexer at the current token, for the few decisions that need more lookahead. */
  forkLexer(): Lexer {
    const lexer = this.newLexer(this.lexer.text);
    lexer.end = this.start;
    lexer.advance();
    return lexer;
  }

  /** Whether the current token is this unreserved word, and an opening parenthesis follows. */
  atClause(word: ContextualWord): boolean {
    return this.atWord(word) && this.peek().kind === TokenKind.LEFT_PAREN;
  }

  /** The statement's characters `[start, end)`. */
  slice(start: number, end: number): string {
    return this.lexer.text.slice(start, end);
  }

  /** The current token's text. */
  text(): string {
    return this.lexer.text.slice(this.start, this.end);
  }

  /** Consumes the token of this literal, and returns its node. */
  takeLiteral(literal: NumberLiteral | StringLiteral): Expression {
    const node = literalNode(literal, this.lexer.text, this.start, this.bindings);
    this.next();
    return node;
  }

  /** The value of the current token, which is a string. */
  stringValue(): string {
    if (this.postgres) return postgresString(this.text(), this.start);
    const value = textOf(this.text(), this.dialect);
    return this.isAfterLike && this.dialect !== 2 ? withEscapedWildcards(value) : value;
  }

  /** Consumes the current token if it is of this kind. */
  optional(kind: number): boolean {
    if (this.kind !== kind) return false;
    this.next();
    return true;
  }

  /** Consumes a token of this kind, or throws. `what` names it in the error. */
  expect(kind: number, what: string): void {
    if (this.kind !== kind) this.fail(what);
    this.next();
  }

  atKeyword(name: KeywordName): boolean {
    return this.kind === Keyword[name];
  }

  optionalKeyword(name: KeywordName): boolean {
    return this.optional(Keyword[name]);
  }

  expectKeyword(name: KeywordName): void {
    this.expect(Keyword[name], name);
  }

  /** Whether the current token is this word, which is not a keyword in 2.1.2. */
  atWord(word: ContextualWord): boolean {
    return this.kind === TokenKind.ID && this.text().toLowerCase() === word;
  }

  /** Consumes a word that is not a keyword in 2.1.2, if it is next. */
  optionalWord(word: ContextualWord): boolean {
    if (!this.atWord(word)) return false;
    this.next();
    return true;
  }

  /** Like `optionalWord`, but throws if it is not next. */
  expectWord(word: ContextualWord): void {
    if (!this.optionalWord(word)) this.fail(word);
  }

  /** Whether the current token may stand where a name is expected: identifiers, literals, fallback keywords. */
  atName(): boolean {
    const kind = this.kind;
    if (kind === TokenKind.ID || kind === TokenKind.STRING || kind === TokenKind.QUOTED_NAME)
      return true;
    return isLiteralName(kind) || fallsBackToName(kind);
  }

  /** Whether the current token is an unquoted word, reserved or not. */
  atAnyWord(): boolean {
    return this.kind === TokenKind.ID || isKeyword(this.kind);
  }

  /** Whether the current token is a word that PostgreSQL's syntax allows where a name must follow. */
  atPostgresName(): boolean {
    return this.postgres !== undefined && this.atAnyWord() && !RESERVED_IN_POSTGRES.has(this.kind);
  }

  /** `item (',' item)*` */
  list<T>(parseItem: (cursor: Cursor) => T): T[] {
    const items = [parseItem(this)];
    while (this.optional(TokenKind.COMMA)) items.push(parseItem(this));
    return items;
  }

  /** `'(' item (',' item)* ')'` */
  listInParens<T>(parseItem: (cursor: Cursor) => T): T[] {
    this.expect(TokenKind.LEFT_PAREN, '(');
    const items = this.list(parseItem);
    this.expect(TokenKind.RIGHT_PAREN, ')');
    return items;
  }

  /** Runs `parse` one level deeper. Throws beyond `maxDepth`. */
  nested<T>(parse: (cursor: Cursor) => T): T {
    if (++this.depth > this.maxDepth) this.fail(`at most ${this.maxDepth} levels of nesting`);
    const result = parse(this);
    this.depth--;
    return result;
  }

  /** Records the height of the tree just built. Throws beyond `maxHeight`. */
  setHeight(height: number): void {
    if (height > this.maxHeight) this.fail(`at most ${this.maxHeight} nested operators`);
    this.height = height;
  }

  /** Throws 534: the current token is not what is expected. */
  fail(expected: string): never {
    const found =
      this.kind === TokenKind.END ? 'the end of the statement' : `"${shorten(this.text())}"`;
    const isForeign = this.kind === TokenKind.ILLEGAL && this.text().charCodeAt(0) > 127;
    const hint = isForeign ? '; names with such characters need backquotes' : '';
    throw syntaxError(
      `expected ${expected}, found ${found} at character ${this.start + 1}${hint}`,
      this.start,
    ).withCode3(
      this.kind === TokenKind.END ? ErrorCode3.PAR_INCOMPLETE_SQL : ErrorCode3.PAR_SYNTAX_ERROR,
    );
  }

  /** Throws 534: the text consumed since `start` is not what is expected. */
  failAt(start: number, expected: string): never {
    const found = shorten(this.slice(start, this.previousEnd));
    throw syntaxError(
      `expected ${expected}, found "${found}" at character ${start + 1}`,
      start,
    ).withCode3(ErrorCode3.PAR_SYNTAX_ERROR);
  }
}

/**
 * Numbers and booleans, which serve as names where nothing else fits (`order by 1`,
 * `drop dnode 2`).
 */
function isLiteralName(kind: number): boolean {
  return kind === TokenKind.INTEGER || kind === TokenKind.FLOAT || kind === TokenKind.BOOL;
}

function shorten(text: string): string {
  return cutText(text, 41, 0);
}
