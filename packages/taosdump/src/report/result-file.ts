/** Appends a summary of each run to `dump_result.txt`, in 2.1.2's format. */
import { appendFileSync } from 'node:fs';
import { DumpError } from '../dump-error.ts';

/** The totals of a run. */
export interface Totals {
  databases: number;
  supertables: number;
  tables: number;
  rows: number;
  /** Rows of the dump that are older than `keep`, and so not among `rows`. */
  expired?: number;
  /** Rows that the cluster refused for another reason. */
  refused?: number;
  /** FLOAT and DOUBLE values that may differ from the source's in their last digits. */
  rounded?: number;
}

/** Appends a run's block to `file`. */
export function appendResult(
  file: string,
  {
    title,
    settings,
    totals,
    begun,
  }: {
    readonly title: 'DUMP OUT' | 'DUMP IN' | 'VERIFY';
    readonly settings: readonly (readonly [string, string])[];
    readonly totals: Totals;
    readonly begun: Date;
  },
): void {
  const rule = '='.repeat(30);
  const lines = [
    '#'.repeat(77),
    `${rule} arguments config ${rule}`,
    ...settings.map(([name, value]) => `${name}: ${value}`),
    `${rule} ${title} ${rule}`,
    `# start time:               ${begun.toISOString()}`,
    `# end time:                 ${new Date().toISOString()}`,
    `${rule} TOTAL STATISTICS ${rule}`,
    ...totalLines(totals),
    '',
  ];
  try {
    appendFileSync(file, `${lines.join('\n')}\n`);
  } catch (error) {
    throw new DumpError(`the result file ${file} cannot be written: ${(error as Error).message}`);
  }
}

/** Formats the totals, one per line. */
export function totalLines(totals: Totals): readonly string[] {
  const { databases, supertables, tables, rows, expired = 0, refused = 0, rounded = 0 } = totals;
  return [
    `# total database count:     ${databases}`,
    `# total super table count:  ${supertables}`,
    `# total table count:        ${tables}`,
    `# total row count:          ${rows}`,
    ...(expired > 0 ? [`# expired row count:        ${expired}`] : []),
    ...(refused > 0 ? [`# refused row count:        ${refused}`] : []),
    ...(rounded > 0 ? [`# possibly rounded values:  ${rounded}`] : []),
  ];
}
