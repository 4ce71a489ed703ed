/** The names that headings give their columns. */
import { utf8Length } from '../values/column-profile.ts';

const MAX_NAME_BYTES = 60;

/** A heading in lower case, with `_` for punctuation. */
export function sqlName(heading: string): string {
  const characters = Array.from(
    heading.toLowerCase().replaceAll(/[^\p{L}\p{M}\p{N}_]+/gu, '_'),
  ).slice(0, MAX_NAME_BYTES);
  while (utf8Length(characters.join('')) > MAX_NAME_BYTES) characters.pop();
  return characters.join('');
}

/** A name without regard to case, spacing and punctuation. */
export function looseName(name: string): string {
  return sqlName(name).replaceAll('_', '');
}

/** A heading without the brackets at its end: `power` for `power (kW)`. */
export function withoutUnit(heading: string): string {
  return heading.replace(/^([^([（]*)[([（].*[)\]）]$/, '$1').trimEnd();
}
