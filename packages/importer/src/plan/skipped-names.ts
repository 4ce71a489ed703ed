/**
 * Guards the matching of columns by position. If a line that was not taken as the header has the
 * table's names in another order, or beside other names, values would go into the wrong columns, so
 * the import stops.
 */
import { ImportError, shown } from '../import-error.ts';
import { filledWidth } from '../read/lines.ts';
import { indexOfName } from '../read/names.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import type { TableFile } from '../read/table-file.ts';
import { isNumericType } from '../values/converter-for.ts';
import { isTimeName } from '../values/field-kind.ts';
import { isMissing } from '../values/numbers.ts';
import type { Binding } from './file-columns.ts';

/** Returns the position of a heading's binding. */
type BindingOf = ReturnType<typeof indexOfName>;

const WORD = /^[\p{L}#_]/u;

/**
 * Throws ImportError if a line of the sample that is no row has the table's names in other places
 * than these bindings, which go by position, or has only some of them. That line may be the real header.
 */
export function checkSkippedNames(
  bindings: readonly Binding[],
  { layout, sample }: TableFile,
): void {
  const bindingOf = indexOfName(bindings.map(({ name }) => name));
  const typed = bindings.filter(({ type }) => type === 'timestamp' || isNumericType(type));
  const hasWordForValue = ({ fields }: CsvRecord): boolean =>
    typed.some(({ source }) => isWord(fields[source.index] ?? ''));
  for (const record of [...layout.preamble, ...sample.filter(hasWordForValue)])
    checkLine(record, bindings, bindingOf, layout.width);
}

/** The same for a line that is refused, which may lie beyond the sample. `width` is that of the layout. */
export function checkRefusedLine(
  bindings: readonly Binding[],
  record: CsvRecord,
  width: number,
): void {
  if (bindings.length === 0 || !record.fields.some((field) => isWord(field ?? ''))) return;
  checkLine(record, bindings, indexOfName(bindings.map(({ name }) => name)), width);
}

function isWord(field: string): boolean {
  return WORD.test(field) && !isMissing(field);
}

function checkLine(
  record: CsvRecord,
  bindings: readonly Binding[],
  bindingOf: BindingOf,
  width: number,
): void {
  const headings = headingsOf(record, width);
  const named = headings.flatMap((heading, at) => {
    const binding = bindings[bindingOf(heading) ?? -1];
    return binding === undefined || binding.role === 'time' ? [] : [{ at, binding }];
  });
  // A line with only one of the table's names and no time, such as `temp,Celsius`, is a remark.
  const hasTime = headings.some((heading) => bindingOf(heading) === 0 || isTimeName(heading ?? ''));
  if (named.length + Number(hasTime) < 2) return;
  const misplaced = named.find(({ at, binding }) => at !== binding.source.index);
  if (misplaced === undefined) {
    // With another number of fields, the line does not describe the rows.
    if (headings.length === width) checkOtherNames(record, headings, bindings, bindingOf);
    return;
  }
  const { at, binding } = misplaced;
  // A line that has all the names in order may lack the first heading, of times or row numbers.
  const isShifted = named.every((one) => one.at + 1 === one.binding.source.index);
  if (isShifted && named.length === bindings.length - 1) return;
  throw possibleHeader(
    record,
    `${shown(binding.name)} in field ${at + 1}, whereas by position that column gets field ${binding.source.index + 1}`,
  );
}

/** Throws ImportError if a line has a name that the table lacks in a field that would be stored. */
function checkOtherNames(
  record: CsvRecord,
  headings: readonly (string | null)[],
  bindings: readonly Binding[],
  bindingOf: BindingOf,
): void {
  for (const { name, role, source } of bindings) {
    const heading = headings[source.index] ?? '';
    if (role === 'time' || !isWord(heading) || bindingOf(heading) !== undefined) continue;
    throw possibleHeader(
      record,
      `${shown(heading)} in field ${source.index + 1}, which by position goes to column ${name}`,
    );
  }
}

function possibleHeader({ line }: CsvRecord, finding: string): ImportError {
  return new ImportError(
    `line ${line} is not taken as the header, but has ${finding}; ` +
      `if it is the header, set skip=${line - 1} and header='yes', or else list the table's columns in the file's order, as in insert into t (ts, a) file …`,
  );
}

/** A line of names may have another separator than the rows, as in `# time temp hum`. */
function headingsOf(record: CsvRecord, width: number): readonly (string | null)[] {
  const fields = record.fields.slice(0, filledWidth(record));
  if (fields.length !== 1) return fields;
  const parts = fields[0]!.split(/[,;\t|]/);
  if (parts.length > 1) return parts;
  const words = fields[0]!.split(/[#\s]+/).filter((word) => word !== '');
  return words.length <= width && isTimeName(words[0] ?? '') ? words : fields;
}
