/** Rewrites the spellings that PostgreSQL accepts for a type, and TDnode's literals do not have. */
import { sqlTypes, type Precision, type SqlType } from '@tdnode/common';
import { readBoolean } from '@tdnode/query';
import type { Literal } from '@tdnode/sql';
import { byteaOfText } from '../types/parameters.ts';
import { USUAL_TIME, timeOfText } from '../types/times.ts';

/** A literal without a position. */
export type Constant = Pick<Literal, 'form' | 'text'>;

export const NULL: Constant = { form: 'null', text: 'null' };

/** The digits of a time between 2001 and 2286. Another number may be in another unit, or a date. */
const TICK_DIGITS: { readonly [P in Precision]: number } = { ms: 13, us: 16, ns: 19 };

/** The literal for a string in a column of this type. Undefined if it is known to be invalid. */
export function constantOfText(
  text: string,
  type: SqlType,
  precision: Precision,
): Constant | undefined {
  const word = text.trim();
  switch (sqlTypes[type].family) {
    case 'bool': {
      const truth = readBoolean(word);
      return truth === undefined ? undefined : { form: 'bool', text: String(truth) };
    }
    case 'float':
      if (/^[+-]?nan$/i.test(word)) return NULL;
      return { form: 'string', text: word.replace(/inf(?:inity)?$/i, 'Infinity') };
    case 'signed':
    case 'unsigned':
      return { form: 'string', text: word };
    case 'timestamp':
      return word.length === TICK_DIGITS[precision] && /^\d+$/.test(word)
        ? { form: 'integer', text: word }
        : stringOf(USUAL_TIME.test(word) ? word : otherTime(word));
    case 'bytes':
      return stringOf(byteaOfText(text));
    case 'string':
    case 'json':
      return { form: 'string', text };
  }
}

/** TDnode's own forms need a year of four digits here, because PostgreSQL reads `01-02-03` as 2003. */
function otherTime(text: string): string | undefined {
  return /^\d{4}-/.test(text) ? (timeOfText(text, 'timestamptz') ?? text) : undefined;
}

function stringOf(text: string | undefined): Constant | undefined {
  return text === undefined ? undefined : { form: 'string', text };
}
