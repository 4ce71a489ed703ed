import type { Origin } from '../ast/stored.ts';
import { quoteEscaped } from '../lexer/quoted.ts';
import { printName } from './name.ts';

/** `restore statement … as `, which precedes `create`; empty without an origin. */
export function printOrigin(origin: Origin | undefined): string {
  if (origin === undefined) return '';
  const owner = origin.owner === undefined ? '' : ` owner ${printName(origin.owner)}`;
  const created = origin.created === undefined ? '' : ` created ${origin.created}`;
  const client = origin.client === undefined ? '' : ` client ${quoteEscaped(origin.client)}`;
  return `restore statement${owner}${created}${client} as `;
}
