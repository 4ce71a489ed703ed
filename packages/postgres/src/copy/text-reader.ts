import { cutText, type Claim } from '@tdnode/common';
import {
  BACKSLASH,
  BYTE_ORDER_MARK,
  CR,
  END_MARKER,
  ESCAPE_LETTERS,
  FIRST_ESCAPED,
  LF,
  chosenColumns,
  isText,
  type TextFormat,
} from './format.ts';
import { MAX_RECORD_BYTES, RecordReader, badFormat } from './record-reader.ts';

const DOT = 46;
const LETTER_X = 120;

/**
 * Reads the text and CSV formats by PostgreSQL's rules, under which nothing is trimmed, skipped or
 * detected. It first finds a record's end, and then resolves its quotes and escapes in place.
 */
export class TextReader extends RecordReader {
  readonly #format: TextFormat;
  readonly #isCsv: boolean;
  readonly #forceNull: readonly boolean[];
  readonly #forceNotNull: readonly boolean[];
  /** How far the incomplete record has been searched for its end, and the state there. */
  #searched = 0;
  #isInQuotes = false;
  #innerLines = 0;
  #nextLine = 1;
  /** The first line decides it. */
  #lineEnd: 'LF' | 'CR' | 'CRLF' | undefined;
  #isAfterMarker = false;

  constructor(format: TextFormat, names: readonly string[], memory: Claim) {
    super(names, memory);
    this.#format = format;
    this.#isCsv = format.name === 'csv';
    this.#forceNull = chosenColumns(format.forceNull, names);
    this.#forceNotNull = chosenColumns(format.forceNotNull, names);
  }

  next(): boolean {
    while (this.at < this.length) {
      this.line = this.#nextLine;
      const end = this.#findEnd();
      if (end < 0) return false;
      const start = this.line === 1 ? this.#afterByteOrderMark(end) : this.at;
      this.#takeLineEnd(end);
      if (this.#isAfterMarker) {
        if (end > start) throw badFormat('data follows the end marker \\.');
      } else if (isText(this.bytes, start, end, END_MARKER)) this.#isAfterMarker = true;
      else if (this.line > 1 || this.#format.header === false) {
        this.#split(start, end);
        return true;
      } else if (this.#format.header === 'match') this.#matchHeader(start, end);
    }
    return false;
  }

  /** The position after the record's text, or -1 if more data is needed. */
  #findEnd(): number {
    const { bytes, length, hasEnded } = this;
    const isCsv = this.#isCsv;
    const quote = isCsv ? this.#format.quote : -1;
    const escape = isCsv ? this.#format.escape : BACKSLASH;
    let isInQuotes = this.#isInQuotes;
    let at = this.at + this.#searched;
    let isFound = hasEnded;
    for (; at < length; at++) {
      const byte = bytes[at]!;
      if (byte === quote) isInQuotes = !isInQuotes;
      else if (byte === escape || byte === CR || byte === LF) {
        // The meaning of an escape or a CR depends on the next byte.
        if (byte !== LF && at + 1 === length && !hasEnded) break;
        if (byte !== escape && !isInQuotes) {
          isFound = true;
          break;
        }
        if (byte === escape && (isInQuotes || !isCsv) && at + 1 < length) at++;
        if (bytes[at] === (this.#lineEnd === 'CR' ? CR : LF)) this.#innerLines++;
      }
    }
    this.#searched = at - this.at;
    this.#isInQuotes = isInQuotes;
    const isTooLong = this.#searched > MAX_RECORD_BYTES;
    if (isInQuotes && (hasEnded || isTooLong)) throw badFormat('a quote is not closed');
    if (isTooLong) throw badFormat(`the line has more than ${MAX_RECORD_BYTES} bytes`);
    return isFound ? at : -1;
  }

  #afterByteOrderMark(end: number): number {
    const { bytes, at } = this;
    if (end - at >= 2 && [0xfeff, 0xfffe].includes(bytes.readUInt16BE(at)))
      throw badFormat('the data is UTF-16: convert it to UTF-8');
    const after = Math.min(end, at + BYTE_ORDER_MARK.length);
    return this.#isCsv && isText(bytes, at, after, BYTE_ORDER_MARK) ? after : at;
  }

  #takeLineEnd(end: number): void {
    const { bytes, length } = this;
    const isMarker = isText(bytes, this.at, end, END_MARKER);
    this.#nextLine += this.#innerLines + 1;
    this.#searched = this.#innerLines = 0;
    this.at = end;
    if (end === length) return;
    const isPair = bytes[end] === CR && end + 1 < length && bytes[end + 1] === LF;
    const found = isPair ? 'CRLF' : bytes[end] === CR ? 'CR' : 'LF';
    this.at += isPair ? 2 : 1;
    if (found === (this.#lineEnd ??= found) || isMarker) return;
    const remedy = this.#isCsv ? 'needs quotes' : 'is written \\r or \\n';
    throw badFormat(
      `the line ends with ${found}, the first one with ${this.#lineEnd}; a line break in a value ${remedy}`,
    );
  }

  #matchHeader(start: number, end: number): void {
    this.#split(start, end);
    this.names.forEach((name, i) => {
      const found = this.#fieldText(i);
      if (found !== name)
        throw badFormat(
          `field ${i + 1} of the header is "${cutText(found, 64, 0)}", not "${name}"`,
        );
    });
  }

  #fieldText(field: number): string {
    const start = this.starts[field]!;
    return start < 0 ? '' : this.bytes.toString('utf8', start, this.ends[field]);
  }

  #split(start: number, end: number): void {
    let fields = 0;
    // The typed arrays ignore the positions of extra fields.
    for (let at = start; at <= end; at++, fields++)
      at = this.#isCsv ? this.#readCsvField(fields, at, end) : this.#readTextField(fields, at, end);
    if (fields === this.names.length) return;
    if (start === end) throw badFormat('the line is empty');
    const delimiter = JSON.stringify(String.fromCharCode(this.#format.delimiter));
    const first = JSON.stringify(cutText(this.#fieldText(0), 64, 0));
    throw this.wrongWidth(fields, `; the delimiter is ${delimiter}, and the first field ${first}`);
  }

  /** Returns the position of the delimiter, or `end`. */
  #readCsvField(field: number, start: number, end: number): number {
    const { bytes } = this;
    const { delimiter, quote, escape, nullText } = this.#format;
    let at = start;
    while (at < end && bytes[at] !== delimiter && bytes[at] !== quote) at++;
    let to = at;
    for (let isInQuotes = false; at < end; at++) {
      const byte = bytes[at]!;
      if (byte === delimiter && !isInQuotes) break;
      const mayEscape = isInQuotes && byte === escape && at + 1 < end;
      if (mayEscape && (bytes[at + 1] === quote || bytes[at + 1] === escape))
        bytes[to++] = bytes[++at]!;
      else if (byte === quote) isInQuotes = !isInQuotes;
      else bytes[to++] = byte;
    }
    const isNull =
      isText(bytes, start, to, nullText) &&
      (to < at ? this.#forceNull[field] : !this.#forceNotNull[field]);
    this.starts[field] = isNull ? -1 : start;
    this.ends[field] = to;
    return at;
  }

  /** Returns the position of the delimiter, or `end`. */
  #readTextField(field: number, start: number, end: number): number {
    const { bytes } = this;
    const { delimiter, nullText } = this.#format;
    let at = start;
    let hasEscapes = false;
    for (; at < end && bytes[at] !== delimiter; at++) {
      if (bytes[at] !== BACKSLASH) continue;
      if (++at === end) throw badFormat('the data ends with a backslash');
      hasEscapes = true;
    }
    const isNull = isText(bytes, start, at, nullText);
    this.starts[field] = isNull ? -1 : start;
    this.ends[field] = hasEscapes && !isNull ? resolveEscapes(bytes, start, at) : at;
    return at;
  }
}

/** Rewrites `bytes[start, end)` in place, and returns its new end. */
function resolveEscapes(bytes: Uint8Array, start: number, end: number): number {
  let to = start;
  for (let at = start; at < end;) {
    if (bytes[at] !== BACKSLASH) {
      bytes[to++] = bytes[at++]!;
      continue;
    }
    const letter = bytes[at + 1]!;
    if (letter === DOT) throw badFormat('the end marker \\. is not alone on its line');
    const radix = letter === LETTER_X ? 16 : 8;
    const first = letter === LETTER_X ? at + 2 : at + 1;
    let next = first;
    let value = 0;
    for (; next < Math.min(end, at + 4); next++) {
      const digit = Number.parseInt(String.fromCharCode(bytes[next]!), radix);
      if (Number.isNaN(digit)) break;
      value = value * radix + digit;
    }
    const control = ESCAPE_LETTERS.indexOf(letter);
    bytes[to++] = next > first ? value : control < 0 ? letter : FIRST_ESCAPED + control;
    at = Math.max(next, at + 2);
  }
  return to;
}
