/** What a field looks like before its column's type is known; the detection of dialect and header rests on this. */
import { DATE_ORDERS, NOW, parseDate } from './dates.ts';
import { numberLiteral } from './numbers.ts';

/** `epoch` is a number long enough to be a time since 1970. */
export type FieldKind = 'empty' | 'date' | 'epoch' | 'number' | 'text';

/** Classifies one field. */
export function fieldKind(field: string | null): FieldKind {
  if (field === null || field === '') return 'empty';
  if (!/\p{Nd}/u.test(field)) return NOW.test(field) ? 'date' : 'text';
  const text = field.trim();
  if (/^\d{9,19}(?:\.\d+)?$/.test(text)) return 'epoch';
  if ((numberLiteral(text, '.') ?? numberLiteral(text, ',')) !== undefined) return 'number';
  const isDate = NOW.test(text) || DATE_ORDERS.some((order) => parseDate(text, order));
  return isDate ? 'date' : 'text';
}

/** Whether a field of this kind may be a timestamp. */
export function isTimeKind(kind: FieldKind): boolean {
  return kind === 'date' || kind === 'epoch';
}

/** Whether a column's name suggests the timestamp. */
export function isTimeName(name: string): boolean {
  return /time|date|datum|zeit|epoch|fecha|时间|日期|时刻|(?:^|[\W_])ts(?:$|[\W_])/i.test(name);
}

/** Whether a name such as `Stamp` or `created_at` suggests a time without a word for one. */
export function hintsAtTime(name: string): boolean {
  return /stamp|unix|(?:^|[ _])(?:at|start|begin|end)$|^(?:when|from|t)$/i.test(name);
}
