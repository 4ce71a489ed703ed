/** Finds the objects in JSON lines, in an array, or in a sequence of indented objects, without parsing them. */
import { ImportError } from '../../import-error.ts';
import { MAX_RECORD_LENGTH } from '../../read/record-reader.ts';

/** The text of what should be one object. */
export interface JsonText {
  readonly text: string;
  /** The line on which it begins; in an array, its number. */
  readonly line: number;
}

const COMMENT = /^(?:#|\/\/|```)/;
const OPENING = /^(?:\[\s*)?\{\s*(?:["'}]|$)|^\[\s*["[]|^\[\s*\]$/;
const CONTINUATION = /^(?:[[\]{}]+,?$|"[^"]*"\s*:)/;

/** Whether most lines at the beginning of a file are JSON. A CSV file may have some as its title. */
export function isJson(beginning: string): boolean {
  const lines = beginning.split(/[\r\n]+/);
  let hasOpening = false;
  let lead = 0;
  for (const [i, line] of lines.entries()) {
    const text = line.trim();
    if (text === '' || COMMENT.test(text)) continue;
    // The last line may be cut off. Any other may be a row of CSV with JSON in its first field.
    const isOpening = OPENING.test(text) && (i === lines.length - 1 || /[[\]{},]$/.test(text));
    const isArrayItem = /^\s/.test(line) && !/[,;\t|]./.test(text);
    hasOpening ||= isOpening;
    if (isOpening || CONTINUATION.test(text)) lead++;
    else if (!isArrayItem) lead--;
  }
  return hasOpening && lead >= 0;
}

/** Splits text that may be cut anywhere. In JSON lines, a broken line does not affect the next. */
export class JsonSplitter {
  readonly #isArray: boolean;
  readonly #spansLines: boolean;
  #line: number;
  #count = 0;
  #isInArray = false;
  #previous = '';
  /** `other` is a comment or stray text, which lasts to the end of its line or array item. */
  #state: 'between' | 'object' | 'string' | 'escape' | 'other' = 'between';
  #depth = 0;
  #firstLine = 0;
  /** The current text, as far as earlier pieces had it. */
  #pending = '';

  constructor(beginning: string, firstLine: number) {
    this.#line = firstLine;
    const first = /^[ \t]*([[{].*)/m.exec(beginning)?.[1]?.trimEnd() ?? '';
    this.#isArray = /^\[\s*(?:[[\]{]|$)/.test(first);
    this.#spansLines = this.#isArray || /^\{$|,$/.test(first);
  }

  /** Whether the text so far ends inside the array of rows. */
  get isInArray(): boolean {
    return this.#isInArray;
  }

  /** Returns the texts that are complete, and with `isLast` the rest. Throws ImportError. */
  push(piece: string, isLast: boolean): JsonText[] {
    const texts: JsonText[] = [];
    let start = 0;
    for (let at = 0; at < piece.length; at++) {
      const character = piece[at]!;
      if (this.#state === 'between') {
        start = at;
        this.#begin(character);
      } else if (this.#endsWith(character)) this.#finish(piece.slice(start, at + 1), texts);
      if (character === '\r' || (character === '\n' && this.#previous !== '\r')) this.#line++;
      this.#previous = character;
    }
    if (this.#state === 'between') return texts;
    this.#pending += piece.slice(start);
    if (this.#pending.length > MAX_RECORD_LENGTH)
      throw new ImportError(
        `the JSON value in line ${this.#firstLine} is longer than 4 MiB; each row must be an object of its own`,
      );
    if (isLast) this.#finish('', texts);
    return texts;
  }

  #begin(character: string): void {
    if (character === ',' || character.trim() === '') return;
    if (this.#isArray && character === (this.#isInArray ? ']' : '[')) {
      this.#isInArray = !this.#isInArray;
      return;
    }
    this.#state = character === '{' || character === '[' ? 'object' : 'other';
    this.#depth = 1;
    this.#firstLine = this.#line;
  }

  #endsWith(character: string): boolean {
    if (character === '\n' || character === '\r')
      return this.#state !== 'object' || !this.#spansLines;
    if (this.#state === 'other') return this.#isInArray && character === ',';
    if (this.#state === 'escape') this.#state = 'string';
    else if (this.#state === 'string') {
      if (character === '\\') this.#state = 'escape';
      else if (character === '"') this.#state = 'object';
    } else if (character === '"') this.#state = 'string';
    else if (character === '{' || character === '[') this.#depth++;
    else if (character === '}' || character === ']') this.#depth--;
    return this.#depth === 0;
  }

  #finish(end: string, texts: JsonText[]): void {
    const text = (this.#pending + end).trimEnd();
    this.#pending = '';
    this.#state = 'between';
    if (!COMMENT.test(text))
      texts.push({ text, line: this.#isArray ? ++this.#count : this.#firstLine });
  }
}
