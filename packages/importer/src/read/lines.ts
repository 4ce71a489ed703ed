/** What a line or a field looks like, before the layout is known. */
import { fieldKind } from '../values/field-kind.ts';
import type { CsvRecord } from './record-reader.ts';

/** Whether a record has only separators, as spreadsheets write an empty row. */
export function isEmptyRecord({ fields }: CsvRecord): boolean {
  return fields.every((field) => field === null || field === '');
}

/** Whether a line begins with `#`, or is the fence of a Markdown code block. */
export function isComment({ fields }: CsvRecord): boolean {
  return /^(?:#|```)/.test(fields[0] ?? '');
}

/** The text of a title or a comment. */
export function titleOf({ fields }: CsvRecord): string {
  return fields.join(' ').trim();
}

/** Whether a field is a number or a time. */
export function isValue(field: string | null): boolean {
  const kind = fieldKind(field);
  return kind !== 'text' && kind !== 'empty';
}

/** The number of fields, without empty ones at the end. */
export function filledWidth({ fields }: CsvRecord): number {
  return fields.findLastIndex((field) => field !== null) + 1;
}

/** Whether a line has only a word and a value, as in `From,2024-01-31`. */
export function isKeyValue(record: CsvRecord): boolean {
  const [key = null, value = null] = record.fields;
  return filledWidth(record) === 2 && fieldKind(key) === 'text' && isValue(value);
}

/** Whether a field begins like a number or a time. The unit `1/s` does not. */
export function startsWithDigit(field: string | null): boolean {
  return field !== null && /^[+-]?\d/.test(field) && !/^1\/[a-z]/i.test(field);
}
