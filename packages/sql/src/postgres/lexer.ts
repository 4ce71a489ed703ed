/** PostgreSQL's lexical rules, with TDnode's keywords, durations and backquotes. */
import { isDigit, isSpace, isWordCharacter } from '../lexer/characters.ts';
import { Lexer } from '../lexer/lexer.ts';
import { TokenKind } from '../lexer/token-kind.ts';

const DOLLAR_QUOTE = /\$(?:[a-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$/iy;
const PARAMETER = /\$\d+/y;
const PATTERN_OPERATOR = /!?~~?\*?/y;
const LINE_COMMENT = /--[^\n\r]*/y;

/** An unclosed quote or comment is one ILLEGAL token, up to the end of the text. */
export class PostgresLexer extends Lexer {
  override advance(): void {
    const { text } = this;
    const start = (this.start = this.end = this.afterBlanks(this.end));
    const first = text[start];
    const next = text[start + 1];
    if (first === "'") this.readQuoted(TokenKind.STRING, start, false);
    else if (first === '"') this.readQuoted(TokenKind.QUOTED_NAME, start, false);
    else if ((first === 'e' || first === 'E') && next === "'")
      this.readQuoted(TokenKind.STRING, start + 1, true);
    else if (first === '$') this.readDollar(start);
    else if (first === '[') this.set(TokenKind.LEFT_BRACKET, start + 1);
    else if (first === ']') this.set(TokenKind.RIGHT_BRACKET, start + 1);
    else if (first === '~' || (first === '!' && next === '~'))
      this.set(TokenKind.TILDE, endOf(PATTERN_OPERATOR, text, start));
    else if (first === '/' && next === '*') this.set(TokenKind.ILLEGAL, text.length);
    else if (first === '-' && text.startsWith('->>', start)) this.set(TokenKind.ARROW, start + 3);
    else this.readShared(start);
  }

  /** Names may have `$` and any character outside ASCII, and none may touch a number. */
  private readShared(start: number): void {
    const { text } = this;
    super.advance();
    const code = text.charCodeAt(start);
    if (!isNameCharacter(code)) return;
    if (this.kind === TokenKind.INTEGER && text[this.end] === '.')
      this.set(TokenKind.FLOAT, this.end + 1);
    let { end } = this;
    while (isNameCharacter(text.charCodeAt(end))) end++;
    if (end > this.end || code > 0x7f)
      this.set(isDigit(code) ? TokenKind.ILLEGAL : TokenKind.ID, end);
  }

  private afterBlanks(from: number): number {
    const { text } = this;
    for (let at = from; ;) {
      while (isSpace(text.charCodeAt(at))) at++;
      const first = text[at];
      if (first !== '-' && first !== '/') return at;
      const end = first === '-' ? endOf(LINE_COMMENT, text, at) : endOfComment(text, at);
      if (end === 0) return at;
      at = end;
    }
  }

  private readQuoted(kind: number, open: number, hasEscapes: boolean): void {
    const { text } = this;
    const quote = text[open];
    for (let at = open + 1; at < text.length; at++) {
      if (hasEscapes && text[at] === '\\') at++;
      else if (text[at] === quote && text[++at] !== quote) return this.set(kind, at);
    }
    this.set(TokenKind.ILLEGAL, text.length);
  }

  private readDollar(start: number): void {
    const { text } = this;
    const end = endOf(PARAMETER, text, start);
    if (end > 0) return this.set(TokenKind.PARAMETER, end);
    const open = endOf(DOLLAR_QUOTE, text, start);
    if (open === 0) return this.set(TokenKind.ILLEGAL, start + 1);
    const close = text.indexOf(text.slice(start, open), open);
    if (close < 0) this.set(TokenKind.ILLEGAL, text.length);
    else this.set(TokenKind.STRING, close + open - start);
  }
}

function isNameCharacter(code: number): boolean {
  return isWordCharacter(code) || code === 0x24 || code > 0x7f;
}

/** The end of a sticky pattern's match at `at`, or 0. */
function endOf(pattern: RegExp, text: string, at: number): number {
  pattern.lastIndex = at;
  return pattern.test(text) ? pattern.lastIndex : 0;
}

/** The end of the block comment at `start`, which may contain others. 0 if there is none. */
function endOfComment(text: string, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length;) {
    const step = text.startsWith('/*', at) ? 1 : text.startsWith('*/', at) ? -1 : 0;
    depth += step;
    at += step === 0 ? 1 : 2;
    if (depth === 0) return step === 0 ? 0 : at;
  }
  return 0;
}
