import type { DuplicateRule } from '@tdnode/common';
import type { Cursor } from './cursor.ts';

/** rule ::= ('or' ('ignore' | 'replace'))? — returned as a field to spread */
export function parseDuplicateRule(cursor: Cursor): { readonly rule?: DuplicateRule } {
  if (!cursor.optionalKeyword('or')) return {};
  const word = cursor.text().toLowerCase();
  if (word !== 'ignore' && word !== 'replace') cursor.fail('IGNORE or REPLACE');
  cursor.next();
  return { rule: word === 'ignore' ? 'ignore' : 'overwrite' };
}
