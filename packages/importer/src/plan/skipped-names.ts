import { ImportError, shown } from '../import-error.ts';
import type { Layout } from '../read/layout.ts';
import { filledWidth } from '../read/lines.ts';
import { indexOfName } from '../read/names.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import { isTimeName } from '../values/field-kind.ts';
import type { Binding } from './file-columns.ts';

/**
 * Throws ImportError if a skipped line has the table's names in other places than these bindings,
 * which go by position. That line may be the real header.
 */
export function checkSkippedNames(bindings: readonly Binding[], { preamble, width }: Layout): void {
  const bindingOf = indexOfName(bindings.map(({ name }) => name));
  for (const record of preamble) {
    const headings = headingsOf(record, width);
    const named = headings.flatMap((heading, at) => {
      const binding = bindings[bindingOf(heading) ?? -1];
      return binding === undefined || binding.role === 'time' ? [] : [{ at, binding }];
    });
    // A single name, as in `temp,Celsius`, is only a remark.
    const hasTime = headings.some(
      (heading) => bindingOf(heading) === 0 || isTimeName(heading ?? ''),
    );
    if (named.length + Number(hasTime) < 2) continue;
    const misplaced = named.find(({ at, binding }) => at !== binding.source.index);
    if (misplaced === undefined) continue;
    const { at, binding } = misplaced;
    // A line that has all the names in order may lack the first heading, of times or row numbers.
    const isShifted = named.every((one) => one.at + 1 === one.binding.source.index);
    if (isShifted && named.length === bindings.length - 1) continue;
    throw new ImportError(
      `line ${record.line} is not taken as the header, but has ${shown(binding.name)} in field ${at + 1}, whereas by position that column gets field ${binding.source.index + 1}; ` +
        `if it is the header, set skip=${record.line - 1} and header='yes', or else list the table's columns in the file's order, as in insert into t (ts, a) file …`,
    );
  }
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
