/** Chooses the type of a new column. It holds the file's values unchanged, or a note says so. */
import { shown } from '../import-error.ts';
import type { Decimal, ImportOptions } from '../options.ts';
import { orderInHeading } from '../time/header-hints.ts';
import type { ColumnProfile, DeclaredType } from '../values/column-profile.ts';
import { quantityOf } from '../values/units.ts';
import type { FileColumn } from './file-columns.ts';

/** The type of a column for which the file declares one. */
export function declaredType(column: FileColumn, declared: DeclaredType, notes: string[]): string {
  const { name, profile } = column;
  switch (declared) {
    case 'bool':
    case 'float':
    case 'double':
    case 'timestamp':
      return declared;
    case 'integer':
      return integerType(column, notes);
    case 'decimal':
      if (profile.longDecimal === undefined) return 'double';
      notes.push(
        `column ${name} is stored as text because no number type holds ${shown(profile.longDecimal.text)}; types='${name} double' rounds it instead`,
      );
      return stringType(profile);
    case 'text':
      if (profile.markedLead > 0) notes.push(markedNumberNote(column));
      return stringType(profile);
    case 'bytes':
      return `var${stringType(profile)}`;
  }
}

/** The first type that fits all values of a column. `decimal` is the mark of the whole file, if it has one. */
export function guessType(
  column: FileColumn,
  { isTag, decimal }: { readonly isTag: boolean; readonly decimal: Decimal | undefined },
  options: ImportOptions,
  notes: string[],
): string {
  const { name, heading, profile } = column;
  const { values, firstText, dateOrder, periods } = profile;
  const string = stringType(profile);
  if (values === 0)
    return isTag || (profile.missing > 0 && profile.maxBytes === 0) ? string : 'double';
  if (profile.booleans === values) return 'bool';
  const isOrderKnown =
    options.date_order !== undefined ||
    dateOrder.disagreement(dateOrder.orders(orderInHeading(heading))) === undefined;
  const isInstant = periods.example === undefined || periods.lead < 0;
  if (profile.dates === values && !isTag && isOrderKnown && isInstant && profile.maxBytes >= 8)
    return 'timestamp';
  const { pointNumbers, commaNumbers } = profile;
  const numbers =
    options.decimal === undefined
      ? Math.max(pointNumbers, commaNumbers)
      : options.decimal === '.'
        ? pointNumbers
        : commaNumbers;
  if (numbers < values) {
    if (profile.markedLead > 0 && !isTag) notes.push(markedNumberNote(column));
    else if (numbers * 2 >= values) {
      const cause =
        firstText === undefined
          ? 'it mixes decimal points and commas'
          : `line ${firstText.line} has ${shown(firstText.text)}`;
      notes.push(
        `column ${name} is stored as text because ${cause}; types='${name} double' refuses such rows instead`,
      );
    }
    return string;
  }
  if (profile.hasLeadingZero) return string;
  // In a file with decimal commas, the point in `1.200` groups thousands, so no zeros are lost.
  const changed = decimal === ',' ? undefined : profile.numberStrings.changed;
  if (changed !== undefined) {
    notes.push(
      `column ${name} is stored as text because line ${changed.line} has the string ${shown(changed.text)}, which a number would change; types='${name} double' stores numbers`,
    );
    return string;
  }
  if (profile.integers === values) return integerType(column, notes);
  if (isTag) return string;
  if (profile.largestInteger > Number.MAX_SAFE_INTEGER)
    notes.push(
      `column ${name} is a DOUBLE because it has fractions, so integers as large as ${profile.largestInteger} may be rounded; types='${name} ${string}' keeps every digit`,
    );
  return 'double';
}

function integerType({ name, profile }: FileColumn, notes: string[]): string {
  if (profile.integerType !== undefined) return profile.integerType;
  notes.push(`column ${name} is stored as text because no integer type holds all its values`);
  return stringType(profile);
}

function stringType({ maxBytes }: ColumnProfile): string {
  return `binary(${Math.max(1, maxBytes)})`;
}

function markedNumberNote({ name, profile }: FileColumn): string {
  const { text, line } = profile.firstMarked!;
  const unit = quantityOf(text)?.unit;
  if (unit === undefined)
    return `column ${name} is stored as text because line ${line} has ${shown(text)}, which is not a plain number`;
  return `column ${name} is stored as text; if ${shown(text)} is a number with a unit, units='${name} ${unit}' stores numbers`;
}
