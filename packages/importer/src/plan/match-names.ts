/** Finds the columns of an existing table by the headings of a file. */
import { shown } from '../import-error.ts';
import { distinctName, looseName, signedName, sqlName, withoutUnit } from '../read/names.ts';
import type { FileColumn } from './file-columns.ts';
import type { TableColumn } from './table-schema.ts';

/** Two functions that normalize a file's heading and a table's column name for comparison. */
type Comparison = readonly [
  ofFile: (column: FileColumn) => string,
  ofTable: (name: string) => string,
];

/**
 * The strictest comparison comes first, so that a table may have both `Temp` and `temp`. Under the
 * looser ones, `Temp (°C)` matches `temp_c` and `temp`.
 */
const COMPARISONS: readonly Comparison[] = [
  [({ heading }) => heading, String],
  [({ heading }) => distinctName(heading), String],
  [({ name }) => name, String],
  [({ heading }) => looseSignedName(heading), looseSignedName],
  [({ heading }) => looseSignedName(withoutUnit(heading)), looseSignedName],
  // A table may be from an earlier release, or its author may have left out the sign.
  [({ formerName }) => formerName, String],
  [({ heading }) => looseName(heading), looseSignedName],
  [({ heading }) => looseName(withoutUnit(heading)), looseSignedName],
];

function looseSignedName(heading: string): string {
  return looseName(signedName(heading));
}

/** The table's column for each column of the file that names one. */
export function matchNames<Slot extends TableColumn>(
  columns: readonly FileColumn[],
  slots: readonly Slot[],
): Map<FileColumn, Slot> {
  const named = new Map<FileColumn, Slot>();
  const free = new Set(slots);
  for (const [ofFile, ofTable] of COMPARISONS) {
    const spellings = new Map(Array.from(free, (slot) => [slot, ofTable(slot.name)]));
    for (const column of columns) {
      if (named.has(column) || column.heading === '') continue;
      const spelling = ofFile(column);
      const slot =
        spelling === '' ? undefined : [...free].find((one) => spellings.get(one) === spelling);
      if (slot === undefined) continue;
      named.set(column, slot);
      free.delete(slot);
    }
  }
  return named;
}

/**
 * Whether a table's column is named like the heading with the opposite sign, such as `p_minus` for
 * `P+`. The two must not be matched by position.
 */
export function isOtherHeading({ heading }: FileColumn, slot: TableColumn | undefined): boolean {
  const own = looseSignedName(heading);
  if (slot === undefined || own === looseName(heading)) return false;
  const opposite = own.includes('plus')
    ? own.replace('plus', 'minus')
    : own.replace('minus', 'plus');
  return looseSignedName(slot.name) === opposite;
}

/**
 * Returns a note for each heading whose column has a name that also fits similar headings, as `p`
 * fits both `P+` and `P-`.
 */
export function lostHeadingNotes(named: ReadonlyMap<FileColumn, TableColumn>): string[] {
  const doubtful = [...named].filter(
    ([{ heading, name, formerName }, slot]) =>
      name !== formerName &&
      slot.name !== heading &&
      (slot.name === formerName ||
        slot.name === sqlName(heading) ||
        looseSignedName(slot.name) === looseName(heading)),
  );
  return doubtful.map(
    ([{ heading, name }, slot]) =>
      `${shown(heading)} goes to column ${slot.name}, whose name does not tell it from similar headings; a column named ${name} would`,
  );
}
