/** Decides how the numbers of a column are written, from the options and the column's profile. It never guesses silently. */
import { ImportError, shown } from '../import-error.ts';
import type { Decimal, ImportOptions } from '../options.ts';
import type { ColumnProfile } from './column-profile.ts';

/** What the decisions for all columns of a file share. */
export interface FormatContext {
  readonly options: ImportOptions;
  /** Undefined for the formats that store numbers as such. */
  readonly separator: string | undefined;
  /** The profiles of the numeric columns. */
  readonly numeric: readonly ColumnProfile[];
  /** Receives the assumptions that the user should know of. */
  readonly notes: string[];
}

/** Why a number such as `1,234` is refused. */
export function ambiguousNumberReason(text: string): string {
  return `${shown(text)} is ambiguous: set decimal=',' if the comma is the decimal mark, or decimal='.' if it groups thousands`;
}

/** How the numbers of a column are read. */
export interface DecimalMark {
  /** Undefined while no value shows it. */
  readonly decimal: Decimal | undefined;
  /** Whether a number that plainly has the other mark is refused. */
  readonly isStrict: boolean;
}

/** Throws ImportError if the mark matters and is unknown. */
export function decimalMarkOf(
  profile: ColumnProfile,
  name: string,
  context: FormatContext,
): DecimalMark {
  const { options, separator } = context;
  // The strings of JSON or of a workbook may come from several sources, so they may mix decimal
  // marks unless the option `decimal` is set.
  const isStrict = options.decimal !== undefined || separator !== undefined;
  return { decimal: decimalOf(profile, name, context), isStrict };
}

function decimalOf(
  profile: ColumnProfile,
  name: string,
  { options, separator, numeric, notes }: FormatContext,
): Decimal | undefined {
  const own = options.decimal ?? majority([profile]);
  if (own !== undefined) return own;
  const ofFile = majority(numeric);
  const example = profile.ambiguousNumber;
  if (example === undefined) return separator === ',' ? undefined : ofFile;
  const hasComma = example.text.includes(',');
  if (!hasComma && separator === ',') return '.';
  if (ofFile !== undefined) return ofFile;
  if (hasComma)
    throw new ImportError(
      `line ${example.line}, column ${name}: ${ambiguousNumberReason(example.text)}`,
    );
  if (separator === ';')
    notes.push(
      `column ${name}: ${shown(example.text)} is read with a decimal point; if the point groups thousands, set decimal=','`,
    );
  return '.';
}

/** The decimal mark that most values of these columns show, if any do. */
export function majority(profiles: readonly ColumnProfile[]): Decimal | undefined {
  const lead = profiles.reduce((sum, one) => sum + one.pointNumbers - one.commaNumbers, 0);
  return lead === 0 ? undefined : lead > 0 ? '.' : ',';
}
