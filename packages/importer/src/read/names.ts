/** The names that headings give their columns. */
import { utf8Length } from '@tdnode/common';

const MAX_NAME_BYTES = 60;

/** A heading in lower case, with `_` for punctuation. */
export function sqlName(heading: string): string {
  const characters = Array.from(
    heading.toLowerCase().replaceAll(/[^\p{L}\p{M}\p{N}_]+/gu, '_'),
  ).slice(0, MAX_NAME_BYTES);
  while (utf8Length(characters.join('')) > MAX_NAME_BYTES) characters.pop();
  return characters.join('');
}

/** A sign that is part of a name, as in `A+`, `-A` or `P- (kW)`. */
const SIGN = /(?<=[\p{L}\p{N}])[+\-−](?![\p{L}\p{N}])|^[+\-−](?=\p{L})/gu;

/** Like `sqlName`, but with words for signs, since `A+` and `A-` are different readings. */
export function signedName(heading: string): string {
  const spelled = heading.replaceAll(SIGN, (sign) => (sign === '+' ? ' plus ' : ' minus '));
  return sqlName(spelled === heading ? heading : spelled.trim());
}

const SUFFIX_DIGITS = 4;

/** A name for a heading whose usual one is also that of another. It depends only on the heading. */
export function distinctName(heading: string): string {
  const name = Array.from(signedName(heading).replace(/_$/, ''));
  while (utf8Length(name.join('')) >= MAX_NAME_BYTES - SUFFIX_DIGITS) name.pop();
  return `${name.join('')}_${fnv1a64(heading).slice(-SUFFIX_DIGITS)}`;
}

/** A hash as 16 hexadecimal digits. Names of tables and columns have it, so it must not change. */
export function fnv1a64(text: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of new TextEncoder().encode(text))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash.toString(16).padStart(16, '0');
}

/** A name without regard to case, spacing and punctuation. */
export function looseName(name: string): string {
  return sqlName(name).replaceAll('_', '');
}

/** A heading without the brackets at its end: `power` for `power (kW)`. */
export function withoutUnit(heading: string): string {
  return heading.replace(/^([^([（]*)[([（].*[)\]）]$/, '$1').trimEnd();
}

/** Returns a look-up of the name that a heading has, apart from case, punctuation and a unit. */
export function indexOfName(
  names: readonly string[],
): (heading: string | null) => number | undefined {
  const spell = (name: string): string => looseName(signedName(name));
  const indexes = new Map(names.map((name, i) => [spell(name), i]));
  return (heading) =>
    heading === null
      ? undefined
      : (indexes.get(spell(heading)) ?? indexes.get(spell(withoutUnit(heading))));
}
