/** Chooses the converter of a column from its type and from how the file writes its values. */
import { TimeConverter } from '../time/time-converter.ts';
import { timeReadingOf, type ColumnEvidence, type TimeContext } from '../time/time-reading.ts';
import { decimalOf, type FormatContext } from './column-format.ts';
import {
  NumberConverter,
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
  column: ColumnEvidence & { readonly type: string },
  context: FormatContext & TimeContext,
): Converter {
  const { name, type, profile } = column;
  const [, stringType, width] = /^(binary|nchar|varbinary)\((\d+)\)$/.exec(type) ?? [];
  if (type === 'json') return jsonConverter;
  if (stringType === 'varbinary') return varbinaryConverter(Number(width));
  if (stringType !== undefined)
    return stringConverter(stringType as 'binary' | 'nchar', Number(width));
  if (type !== 'timestamp')
    return new NumberConverter(
      type,
      decimalOf(profile, name, context),
      profile.unit,
      profile.statedUnit,
    );
  return new TimeConverter(timeReadingOf(column, context), context.precision);
}
