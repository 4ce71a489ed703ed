/** Tells numbers that a file has put in strings from text that only looks like numbers. */
import type { Example } from '../import-error.ts';

/** As programs print floating-point numbers: `20.0`, `1.5e-07`. */
const PRINTED_FLOAT = /^-?(?:(?:0|[1-9]\d*)\.0|\d(?:\.\d+)?e[+-]\d+)$/i;
const PRINTED_INTEGER = /^(?:0|-?[1-9]\d*)$/;
const FIXED_POINT = /^-?\d+\.(\d+)$/;

/** The strings of one column that could be read as numbers. */
export class NumberStrings {
  /** The first string that would print differently as a number, such as `1.10`, `12E3` or `+49`. */
  #unusual: Example | undefined;
  #first: string | undefined;
  #hasOthers = false;
  /** The digits after the point that all of them have, or NaN. */
  #places: number | undefined;

  add(text: string, line: number): void {
    this.#first ??= text;
    this.#hasOthers ||= text !== this.#first;
    const places = FIXED_POINT.exec(text)?.[1]!.length ?? NaN;
    this.#places = places === (this.#places ?? places) ? places : NaN;
    if (this.#unusual === undefined && !isUsual(text)) this.#unusual = { text, line };
  }

  /**
   * A string that would lose something as a number. There is none if several readings have the same
   * decimal places, as in `21.50` and `22.75`: their zeros then come from a format.
   */
  get changed(): Example | undefined {
    return this.#hasOthers && !Number.isNaN(this.#places) ? undefined : this.#unusual;
  }
}

function isUsual(text: string): boolean {
  return String(Number(text)) === text || PRINTED_INTEGER.test(text) || PRINTED_FLOAT.test(text);
}
