import { Transform, type TransformCallback } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import type { ReadStream } from 'node:tty';

/** Enables the terminal's bracketed paste mode. */
export const PASTE_MARKS_ON = '\x1b[?2004h';
/** Disables the terminal's bracketed paste mode. */
export const PASTE_MARKS_OFF = '\x1b[?2004l';

const BEGIN = '\x1b[200~';
const END = '\x1b[201~';

/**
 * Filters terminal input before readline. A bracketed paste is flattened to one line that the user
 * can review before pressing Enter, so its line breaks run nothing and its tabs trigger no
 * completion.
 */
export class PasteFilter extends Transform {
  readonly #terminal: ReadStream;
  readonly #decoder = new StringDecoder('utf8');
  readonly isTTY = true;
  #isPasting = false;
  #rest = '';

  constructor(terminal: ReadStream) {
    super({ decodeStrings: false, encoding: 'utf8' });
    this.#terminal = terminal;
  }

  /** Forwards to the terminal; readline calls it. */
  setRawMode(isRaw: boolean): this {
    this.#terminal.setRawMode(isRaw);
    return this;
  }

  override _transform(chunk: Buffer | string, _encoding: string, done: TransformCallback): void {
    this.#rest += typeof chunk === 'string' ? chunk : this.#decoder.write(chunk);
    let text = '';
    for (;;) {
      const mark = this.#isPasting ? END : BEGIN;
      const at = this.#rest.indexOf(mark);
      const end = at < 0 ? this.#rest.length - partialMark(this.#rest, mark, this.#isPasting) : at;
      const part = this.#rest.slice(0, end);
      text += this.#isPasting ? flat(part) : part;
      this.#rest = this.#rest.slice(at < 0 ? end : at + mark.length);
      if (at < 0) break;
      this.#isPasting = !this.#isPasting;
    }
    done(null, text);
  }
}

/**
 * Returns the length of an incomplete marker at the end of `text`. Outside a paste, a lone ESC is a
 * key press.
 */
function partialMark(text: string, mark: string, isPasting: boolean): number {
  const minLength = isPasting ? 1 : 2;
  for (let length = Math.min(mark.length - 1, text.length); length >= minLength; length--) {
    if (text.endsWith(mark.slice(0, length))) return length;
  }
  return 0;
}

function flat(text: string): string {
  return text.replaceAll(/[\r\n\t]+/g, ' ');
}
