/** Chooses the converter of a column from its type and from how the file writes its values. */
import { SqlType, typeName } from '@tdnode/common';
import { ImportError } from '../import-error.ts';
import { TimeConverter } from '../time/time-converter.ts';
import { timeReadingOf, type ColumnEvidence, type TimeContext } from '../time/time-reading.ts';
import { decimalMarkOf, type FormatContext } from './column-format.ts';
import {
  jsonConverter,
  stringConverter,
  varbinaryConverter,
  type Converter,
} from './converters.ts';
import { NumberConverter, type FractionRule } from './number-converter.ts';

/** A column of a table, and what the file shows about its values. */
export interface TargetColumn extends ColumnEvidence {
  readonly type: string;
  readonly fractions: FractionRule;
}

/** Whether a lower-case SQL type holds numbers. */
export function isNumericType(type: string): boolean {
  return /int|float|double/.test(type);
}

/** The number of a lower-case type such as `int unsigned` or `binary(16)`. Throws ImportError. */
export function sqlTypeOf(type: string): SqlType {
  const name = type.replace(/\(\d+\)$/, '').toUpperCase();
  const found = Object.values(SqlType).find((one) => typeName(one) === name);
  if (found === undefined) throw new ImportError(`a column of type ${type} cannot be imported`);
  return found;
}

/** Throws ImportError if the column's values are ambiguous. */
export function converterFor(
  column: TargetColumn,
  context: FormatContext & TimeContext,
): Converter {
  const { name, type, profile, fractions } = column;
  const [, stringType, width] = /^(binary|nchar|varbinary)\((\d+)\)$/.exec(type) ?? [];
  if (type === 'json') return jsonConverter;
  if (stringType === 'varbinary') return varbinaryConverter(Number(width));
  if (stringType !== undefined)
    return stringConverter(stringType as 'binary' | 'nchar', Number(width));
  if (type === 'timestamp')
    return new TimeConverter(timeReadingOf(column, context), context.precision, context.nowMs);
  const { unit, statedUnit } = profile;
  const style = { ...decimalMarkOf(profile, name, context), unit, statedUnit };
  return new NumberConverter(sqlTypeOf(type), style, fractions);
}
