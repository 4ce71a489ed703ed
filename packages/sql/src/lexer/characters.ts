/** ASCII character classes, as a lookup table. Other characters belong to no class. */

const SPACE = 1;
const DIGIT = 2;
const WORD = 4;
const classes = new Uint8Array(128);

for (const character of ' \t\n\r\f\v') classes[character.charCodeAt(0)] = SPACE;
for (const character of '0123456789') classes[character.charCodeAt(0)] = DIGIT | WORD;
for (const character of 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_') {
  classes[character.charCodeAt(0)] = WORD;
}

/**
 * Space, tab, line feed, carriage return, form feed or vertical tab. False for NaN, which
 * `charCodeAt` gives past the end.
 */
export function isSpace(code: number): boolean {
  return code < 128 && classes[code] === SPACE;
}

/** `0` to `9`. */
export function isDigit(code: number): boolean {
  return code >= 0x30 && code <= 0x39;
}

/** Letters, digits and `_`: the characters that continue an identifier. */
export function isWordCharacter(code: number): boolean {
  return code < 128 && (classes[code]! & WORD) !== 0;
}

/**
 * Whether a statement may begin with this character: a letter, `_`, or the parenthesis around a
 * select.
 */
export function mayBeginStatement(code: number): boolean {
  return code === 0x28 || (isWordCharacter(code) && !isDigit(code));
}
