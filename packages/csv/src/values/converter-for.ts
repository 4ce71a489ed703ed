/** Chooses the converter of a column from its type and from how the file writes its values. */
import type { TimeZone } from '@tdnode/common';
import { decimalOf, timeFormatOf, type FormatContext } from './column-format.ts';
import type { ColumnProfile } from './column-profile.ts';
import {
  NumberConverter,
  TimeConverter,
  stringConverter,
  jsonConverter,
  varbinaryConverter,
  type Converter,
} from './converters.ts';

/** Whether a lower-case SQL type holds numbers. */
export function isNumericType(type: string): boolean {
  return /int|float|double/.test(type);
}

/** Throws ImportError if the column's values are ambiguous. */
export function converterFor(
  { name, type }: { readonly name: string; readonly type: string },
  profile: ColumnProfile,
  context: FormatContext & { readonly zone: TimeZone | undefined },
): Converter {
  const [, stringType, width] = /^(binary|nchar|varbinary)\((\d+)\)$/.exec(type) ?? [];
  if (type === 'json') return jsonConverter;
  if (stringType === 'varbinary') return varbinaryConverter(Number(width));
  if (stringType !== undefined)
    return stringConverter(stringType as 'binary' | 'nchar', Number(width));
  if (type !== 'timestamp') return new NumberConverter(type, decimalOf(profile, name, context));
  return new TimeConverter(timeFormatOf(profile, name, context), context.precision, context.zone);
}
