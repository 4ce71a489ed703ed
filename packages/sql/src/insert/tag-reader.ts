import { ErrorCode3, SqlType, syntaxError, type TagValue } from '@tdnode/common';
import { CLOSE, COMMA } from '../lexer/ascii.ts';
import type { TableSchema } from './catalog.ts';
import { readColumnList } from './column-list.ts';
import type { StatementContext } from './row-reader.ts';
import { operationAt } from './skip.ts';
import { isClock, isDigit, isNameByte, skipBlanks, TokenKind, type TokenReader } from './token.ts';
import { convertTag, convertTimeTag, withoutExtreme, type Converted } from './value.ts';

/**
 * Reads `tags (1, 'a')` of an insert that creates its table, and converts the values to the
 * supertable's tag types. It accepts the same forms as `parseTag` in `create table … using` and
 * `set tag`. Owned by one parser.
 */
export class TagReader {
  /** The position after the last `read`. */
  next = 0;
  /** Set by the parser for each statement. */
  statement: StatementContext | undefined;
  readonly #token: TokenReader;

  constructor(token: TokenReader) {
    this.#token = token;
  }

  /**
   * Reads the parenthesized values at `at.values`. `at.listed` is the position of a list of tag
   * names, or 0. Returns one value per tag of the supertable; unlisted tags are NULL.
   */
  read(
    { schema, precision }: Pick<TableSchema, 'schema' | 'precision'>,
    sql: Uint8Array,
    at: { readonly listed: number; readonly values: number; readonly end: number },
  ): TagValue[] {
    const { end } = at;
    const order =
      at.listed > 0
        ? readColumnList(schema.tags, sql, at.listed, end)
        : schema.tags.map((_, index) => index);
    const values: TagValue[] = schema.tags.map(() => null);
    let pos = skipBlanks(sql, at.values + 1, end);
    for (const index of order) {
      if (sql[pos] === CLOSE)
        throw syntaxError(`no value for tag '${schema.tags[index]!.name}'`, pos).withCode3(
          ErrorCode3.PAR_TAGS_NOT_MATCHED,
        );
      const start = pos;
      pos = this.#token.readSigned(sql, pos, end);
      const tag = schema.tags[index]!;
      let converted: Converted;
      if (tag.type === SqlType.TIMESTAMP) {
        const { zone, nowMs } = this.statement!;
        ({ converted, next: pos } = convertTimeTag(
          this.#token,
          { sql, pos, end },
          { zone, nowMs, precision },
        ));
      } else {
        if (this.#kindOfTag(sql, start, pos) === TokenKind.ILLEGAL)
          throw syntaxError('expected a value for a tag', start);
        converted = convertTag(this.#token, tag);
        if (this.statement?.takesExtremes !== true) converted = withoutExtreme(converted, tag.type);
      }
      if (converted.reason !== undefined)
        throw operationAt(
          sql,
          this.#token.kind === TokenKind.STRING ? start + 1 : start,
          converted.reason,
        ).withCode3(converted.code3);
      const { value } = converted;
      values[index] = value instanceof Uint8Array ? value.slice() : value;
      // As in TDengine, the comma after a value is optional, and allowed after the last one.
      pos = skipBlanks(sql, pos, end);
      if (sql[pos] === COMMA) pos = skipBlanks(sql, pos + 1, end);
    }
    if (pos >= end || sql[pos] !== CLOSE) throw syntaxError('expected ) after the tag values', pos);
    this.next = pos + 1;
    return values;
  }

  /**
   * The kind of the token read from [start, next). A bare word is a string, as in
   * `tags (600699, Stocks)`.
   */
  #kindOfTag(sql: Uint8Array, start: number, next: number): TokenKind {
    const token = this.#token;
    const isWord = next > start && isNameByte(sql[start]!) && !isDigit(sql[start]!);
    const isCall = sql[next - 1] === CLOSE;
    const isText = token.kind === TokenKind.ILLEGAL || isClock(token.kind);
    if (isText) token.kind = isWord && !isCall ? TokenKind.STRING : TokenKind.ILLEGAL;
    return token.kind;
  }
}
