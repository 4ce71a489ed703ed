/** Surrounds a table with what people and programs put around one: titles, units, remarks and footers. */
import type { Dice } from '@tdnode/testkit';
import type { Cell, Readings } from './random-readings.ts';

/** The lines of a CSV file or a sheet. */
export interface Sheet {
  readonly lines: readonly (readonly Cell[])[];
  readonly hasHeader: boolean;
  readonly hasRemarks: boolean;
  /** The last lines that are no rows. An import may refuse them. */
  readonly footers: number;
}

type Line = readonly Cell[];

const EXPORTED = new Date(Date.UTC(2024, 11, 24, 6, 30));

/** Lines that are no header even if the file has none. */
const PLAIN_TITLES: readonly (readonly Line[])[] = [[['# Logger 7']], [[]]];

const TITLES: readonly (readonly Line[])[] = [
  ...PLAIN_TITLES,
  [['Monthly report']],
  [['# Logger 7', 'firmware 2.1']],
  [['Report', 'hall 2', 'north side', 'on the roof', 'May', 'draft', 'page 1']],
  [[EXPORTED]],
  [['2024-12-24']],
  [['2024-12-24', 'Hall 2']],
  [['2024-09-13', '2024-12-24']],
  [['Hall 2', EXPORTED]],
  [[4711]],
  [['Site:', 'Roof']],
  [['Serial', 1_234_567_890]],
  [['Height', 12.5]],
  [
    ['From', '2024-09-13'],
    ['To', '2024-12-24'],
  ],
  [['Date', '24.12.2024']],
  [['Time', '06:30']],
  [
    ['Station', 'Lat', 'Lon'],
    ['Roof', 52.5, 13.4],
  ],
];

const FOOTERS: readonly Line[] = [['# end of data'], ['End of report'], [], [null, null]];

/** The same dice give the same sheet. */
export function randomSheet(dice: Dice, readings: Readings): Sheet {
  const { columns, times } = readings;
  const rows = times.map((_, row) => columns.map(({ cells }) => cells[row]!));
  // Only a single column of times at the beginning is found without names.
  const needsHeader = columns.some(({ type }, at) =>
    at === 0 ? type !== undefined : type !== 'double',
  );
  if (!needsHeader && dice.oneIn(6)) {
    const titles = dice.subset(PLAIN_TITLES).flat();
    return { lines: [...titles, ...rows], hasHeader: false, hasRemarks: false, footers: 0 };
  }
  const head: Cell[][] = [columns.map(({ heading }) => heading)];
  if (dice.oneIn(4)) head.push(columns.map(({ unit }) => unit));
  const variant = dice.pick(['plain', 'plain', 'remarks', 'numbered', 'joined'] as const)!;
  if (variant === 'remarks') addRemarks(dice, head[0]!, rows);
  if (variant === 'numbered') addRowNumbers(dice, head, rows);
  if (variant === 'joined') rows.splice(1 + dice.below(rows.length - 1), 0, head[0]!);
  const titles = dice.shuffled(TITLES).slice(0, dice.below(4)).flat();
  // Nothing tells such a title from a row, so the import must ask.
  if (dice.oneIn(80)) titles.push(rows.at(-1)!);
  if (variant !== 'numbered' && dice.oneIn(4)) dropEmptyEnds(rows);
  const footers = dice.oneIn(3) ? [dice.pick(FOOTERS)!] : [];
  return {
    lines: [...titles, ...head, ...rows, ...footers],
    hasHeader: true,
    hasRemarks: variant === 'remarks',
    footers: footers.length,
  };
}

/** A last column that most rows leave out. */
function addRemarks(dice: Dice, header: Cell[], rows: Cell[][]): void {
  header.push('Remark');
  for (const row of rows) if (dice.oneIn(8)) row.push('fan stopped');
}

function dropEmptyEnds(rows: Cell[][]): void {
  for (const row of rows) if (row.at(-1) === null) row.pop();
}

/** pandas gives the row numbers an empty heading, and R none at all. */
function addRowNumbers(dice: Dice, head: Cell[][], rows: Cell[][]): void {
  const isFromR = head.length === 1 && dice.oneIn(2);
  if (!isFromR) for (const line of head) line.unshift(null);
  for (const [at, row] of rows.entries()) row.unshift(at + 1);
}
