import { quoteName as quoted } from '@tdnode/sql';
import { invalidCall, shown } from './errors.ts';

/**
 * Quotes the name of a database, table or column for a statement's text. It then means exactly that
 * name, with its case and any dots: `` `select * from ${quoteName(serial)}` ``.
 */
export function quoteName(name: string): string {
  if (typeof name === 'string' && /^\P{Cc}+$/u.test(name)) return quoted(name);
  throw invalidCall(
    `a name is a string that is not empty and has no control characters, not ${shown(name)}`,
  );
}
