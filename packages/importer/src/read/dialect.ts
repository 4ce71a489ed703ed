/** Detects the syntax of a file from its beginning: line ends, separator and escapes. */
import type { ImportOptions } from '../options.ts';
import { fieldKind, isTimeKind } from '../values/field-kind.ts';
import type { Dialect } from './quote-styles.ts';
import { RecordReader, occurrences, type CsvRecord } from './record-reader.ts';

/** The beginning of a file. */
export interface TextSample {
  readonly text: string;
  readonly isWhole: boolean;
  readonly hasBom: boolean;
}

/** In order of preference. */
const SEPARATORS = [',', ';', '\t', '|'];
const SCORED_RECORDS = 1000;

/** Chooses the dialect under which the sample looks most like a table, preferably of `expectedWidth` columns. */
export function detectDialect(
  sample: TextSample,
  options: ImportOptions,
  expectedWidth?: number,
): Dialect {
  const { text, hasBom } = sample;
  const plain = text.replaceAll(/(?<!\r)\r+\n/g, '\n');
  const loneReturns = plain.match(/\r/g)?.length ?? 0;
  const isReturnFirst = /^[^\r\n]*\r/.test(plain);
  const isAligned = options.separator === 'spaces';
  const base: Dialect = {
    separator: isAligned ? ' ' : (options.separator ?? ','),
    isAligned,
    newline: '\n',
    hasSingleQuotes: options.quote === undefined,
    hasBackslashEscapes: options.escape === 'backslash',
    hasEscapedFormulas: options.formulas === undefined ? hasBom : options.formulas === 'unescape',
  };
  const separators =
    options.separator !== undefined || expectedWidth === 1
      ? [base.separator]
      : SEPARATORS.filter((one) => one === ',' || text.includes(one));
  // A lone carriage return may be a line end or part of a quoted value, so both readings are
  // scored.
  const mayBeReturn = isReturnFirst && loneReturns * 4 >= occurrences(text, '\n');
  const newlines: Dialect['newline'][] = mayBeReturn ? ['\n', '\r'] : ['\n'];
  const mayEscape = options.escape === undefined && text.includes('\\"');
  let best = base;
  let bestScore = -1;
  for (const newline of newlines) {
    for (const separator of separators) {
      let dialect: Dialect = { ...base, newline, separator };
      let records = recordsOf(sample, dialect);
      if (mayEscape && records.some(({ isBroken }) => isBroken)) {
        const escaping = { ...dialect, hasBackslashEscapes: true };
        const escaped = recordsOf(sample, escaping);
        if (!escaped.some(({ isBroken }) => isBroken)) [dialect, records] = [escaping, escaped];
      }
      const { score } = usualWidth(records, expectedWidth);
      if (score > bestScore) [best, bestScore] = [dialect, score];
    }
  }
  return best;
}

function recordsOf({ text, isWhole }: TextSample, dialect: Dialect): CsvRecord[] {
  const reader = new RecordReader(dialect);
  return [...reader.push(text), ...(isWhole ? reader.end() : [])];
}

/**
 * Returns the number of fields that the data rows have, and a score for how much the records of
 * that width look like data. `weightOf` scales what each record adds to the score.
 */
export function usualWidth(
  records: readonly CsvRecord[],
  expectedWidth?: number,
  weightOf: (record: CsvRecord) => number = () => 1,
): { readonly width: number; readonly score: number } {
  const scores = new Map<number, number>();
  for (const record of records.slice(0, SCORED_RECORDS)) {
    const { fields, isBroken } = record;
    if (isBroken) continue;
    const kinds = fields.map(fieldKind);
    const values = kinds.filter((kind) => kind !== 'text' && kind !== 'empty').length;
    const score =
      (fields.length === 1 ? 0.001 : 0.25 + values / fields.length) +
      (kinds.some(isTimeKind) && fields.length > 1 ? 2 : 0) +
      (fields.length === expectedWidth && values > 0 ? 0.5 : 0);
    scores.set(fields.length, (scores.get(fields.length) ?? 0) + score * weightOf(record));
  }
  let best = { width: 0, score: 0 };
  for (const [width, score] of scores) if (score > best.score) best = { width, score };
  return best;
}
