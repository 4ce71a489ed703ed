/**
 * Nearly every time in a file has the hour of the one before it. Then only its minutes and seconds
 * need to be read, without a calendar or a zone.
 */

/** Such as `2024-01-31 08:` in `2024-01-31 08:30:00.250Z`. */
const PREFIX_LENGTH = 14;
const SECONDS_END = 19;
/** A time whose fraction has at most milliseconds, and whose zone is `Z`, an offset east of UTC, or none. */
const FORM = /^\d{4}-\d\d-\d\d[ T](?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{1,3})?(Z|\+\d\d:\d\d)?$/;
const LAST_SECOND_MS = 3_599_000;
const [POINT, ZERO, COLON] = [46, 48, 58];

/** The hour of the last times that were read in full. */
export class KnownHour {
  /** Undefined if no hour is known. */
  #prefix: string | undefined;
  #zoneText = '';
  #startMs = 0;
  #lastPrefix = '';

  /** The milliseconds since 1970 of a time in the known hour; NaN for any other text. */
  read(text: string): number {
    if (this.#prefix === undefined || !text.startsWith(this.#prefix)) return NaN;
    const end = text.length - this.#zoneText.length;
    if (end < SECONDS_END || text.charCodeAt(PREFIX_LENGTH + 2) !== COLON) return NaN;
    if (end < text.length && !text.endsWith(this.#zoneText)) return NaN;
    const minutes = digitsOf(text, PREFIX_LENGTH, PREFIX_LENGTH + 2);
    const seconds = digitsOf(text, SECONDS_END - 2, SECONDS_END);
    if (!(minutes < 60 && seconds < 60)) return NaN;
    return this.#startMs + (minutes * 60 + seconds) * 1000 + fractionMsOf(text, end);
  }

  /**
   * Takes a time that `read` has declined, and makes its hour the known one if the previous such
   * time had the same hour. `readInFull` returns milliseconds since 1970, or NaN for a time that
   * needs special handling, as at a change of clocks.
   */
  learn(text: string, readInFull: (text: string) => number): void {
    const prefix = text.slice(0, PREFIX_LENGTH);
    const isRecurring = prefix === this.#lastPrefix;
    this.#lastPrefix = prefix;
    const match = isRecurring ? FORM.exec(text) : null;
    if (match === null) return;
    const zoneText = match[1] ?? '';
    const startMs = readInFull(`${prefix}00:00${zoneText}`);
    if (readInFull(`${prefix}59:59${zoneText}`) - startMs !== LAST_SECOND_MS) return;
    this.#prefix = prefix;
    this.#zoneText = zoneText;
    this.#startMs = startMs;
  }
}

/** NaN unless the seconds are followed by nothing, or by a point and one to three digits. */
function fractionMsOf(text: string, end: number): number {
  if (end === SECONDS_END) return 0;
  const digits = end - SECONDS_END - 1;
  if (text.charCodeAt(SECONDS_END) !== POINT || digits < 1 || digits > 3) return NaN;
  return digitsOf(text, SECONDS_END + 1, end) * (digits === 3 ? 1 : digits === 2 ? 10 : 100);
}

/** NaN if a character is no digit. */
function digitsOf(text: string, from: number, to: number): number {
  let value = 0;
  for (let at = from; at < to; at++) {
    const digit = text.charCodeAt(at) - ZERO;
    if (digit < 0 || digit > 9) return NaN;
    value = value * 10 + digit;
  }
  return value;
}
