/** Finds the table in the first records of a file: title lines, the header, lines of units, and the first row of data. */
import type { ImportOptions } from '../options.ts';
import { HeaderTrials } from './header-trials.ts';
import { chooseHeader, type HeaderChoice } from './header.ts';
import { filledWidth, isComment, isEmptyRecord } from './lines.ts';
import type { CsvRecord } from './record-reader.ts';
import { RowShape } from './row-shape.ts';

/** Where the table is. */
export interface Layout {
  /** The number of columns, without empty ones at the end. */
  readonly width: number;
  /** The number of columns, up to the last one in which a row of the usual length has a value. */
  readonly filled: number;
  readonly header: CsvRecord | undefined;
  /** The line of the header has no field for the first column; `header` has an empty one. */
  readonly isHeaderShifted: boolean;
  /** The column that distinguishes data from other lines; normally the timestamp. */
  readonly keyColumn: number;
  /** Earlier records are not data. */
  readonly firstDataLine: number;
  /** The lines before that which are neither blank nor the header. */
  readonly skippedLines: readonly number[];
  /** All records before the data, apart from the header. */
  readonly preamble: readonly CsvRecord[];
  /** The records of `preamble` that follow the header and have a field for each filled column. */
  readonly units: readonly CsvRecord[];
  /**
   * An error message, if another layout is about as likely and would store other values. It names
   * the option that decides.
   */
  readonly doubt?: string | undefined;
}

/** The layout of a format that names its columns itself. */
export function layoutOfNames(names: readonly string[]): Layout {
  return {
    width: names.length,
    filled: names.length,
    header: { fields: names, line: 0, isBroken: false },
    isHeaderShifted: false,
    keyColumn: 0,
    firstDataLine: 1,
    skippedLines: [],
    preamble: [],
    units: [],
  };
}

/** Analyzes the first records of a file. `tableNames`: the columns that it probably has. */
export function findLayout(
  sample: readonly CsvRecord[],
  options: ImportOptions,
  tableNames?: readonly string[],
): Layout {
  const skip = options.skip ?? 0;
  const records = sample.filter((record) => record.line > skip && !isEmptyRecord(record));
  const shape = new RowShape(records, tableNames?.length);
  const choice =
    options.header === false ? undefined : bestHeader(records, shape, options, tableNames);
  const header = choice?.trial.header?.record;
  const afterLast = (records.at(-1)?.line ?? skip) + 1;
  const firstDataLine =
    (choice === undefined ? records[0]?.line : choice.trial.firstDataLine) ?? afterLast;
  const preamble = records.filter(({ line }) => line < firstDataLine && line !== header?.line);
  const data = records.filter(({ line }) => line >= firstDataLine);
  const filled = shape.filledIn(data.length > 0 ? data : records);
  return {
    width: header === undefined ? shape.fields : Math.max(filled, filledWidth(header)),
    filled,
    header,
    isHeaderShifted: choice?.trial.header?.isShifted ?? false,
    keyColumn: shape.keyColumn,
    firstDataLine,
    preamble,
    units: preamble.filter(
      (record) => record.line > (header?.line ?? Infinity) && record.fields.length >= filled,
    ),
    skippedLines: preamble.filter((record) => !isComment(record)).map(({ line }) => line),
    doubt: choice?.doubt,
  };
}

function bestHeader(
  records: readonly CsvRecord[],
  shape: RowShape,
  options: ImportOptions,
  tableNames: readonly string[] = [],
): HeaderChoice {
  const trials = new HeaderTrials(records, shape, tableNames);
  return chooseHeader(trials.run(options), trials.clues);
}
