import { isDroppedKeyword } from './keyword.ts';
import { Lexer } from './lexer.ts';
import { TokenKind } from './token-kind.ts';

const NAME = /[\p{L}_][\p{L}\p{M}\p{N}_]*/uy;
const FIRST_NON_ASCII = 0x80;

/**
 * A lexer with the names of TDengine 3: they may have the letters of any script, as in `select v as
 * 电压`, and spell the keywords that it has dropped, such as `ctime`.
 */
export class LenientLexer extends Lexer {
  override advance(): void {
    super.advance();
    const { text, start, end } = this;
    if (isDroppedKeyword(this.kind)) this.set(TokenKind.ID, end);
    const isOther = (at: number): boolean => text.charCodeAt(at) >= FIRST_NON_ASCII;
    if (!isOther(start) && !isOther(end)) return;
    NAME.lastIndex = start;
    if (NAME.test(text) && NAME.lastIndex >= end + Number(!isOther(start)))
      this.set(TokenKind.ID, NAME.lastIndex);
  }
}
