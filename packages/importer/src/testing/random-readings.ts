/** Random tables of readings, with the columns of times that real files have, and their true rows. */
import type { Dice } from '@tdnode/testkit';

/** A `Date` is a workbook's date cell, and text in the other formats. */
export type Cell = string | number | Date | null;

/** A column of a file. */
export interface Column {
  readonly heading: string;
  readonly unit: string;
  /** The type of its column in an existing table; undefined for the parts of the timestamp. */
  readonly type: string | undefined;
  readonly cells: readonly Cell[];
}

/** A table, and what an import must store of it. */
export interface Readings {
  readonly columns: readonly Column[];
  /** The time of each row. */
  readonly times: readonly number[];
  /** The numeric columns, whose values are compared. */
  readonly measured: readonly Column[];
  /** Set if the rows are from several devices, and so really repeat their times. */
  readonly devices: number | undefined;
}

/** One way to write times. */
interface TimeForm {
  readonly stepMs: number;
  /** The headings of its columns; undefined for a single column of any name. */
  readonly headings?: readonly (readonly string[])[];
  readonly cellsOf: (ms: number) => Cell[];
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** After the twelfth, so that the order of day and month shows. */
const FIRST_MS = Date.UTC(2024, 8, 13, 9);

const iso = (ms: number): string => new Date(ms).toISOString();
const day = (ms: number): string => iso(ms).slice(0, 10);
const clock = (ms: number): string => iso(ms).slice(11, 19);
const digits = (text: string): string => text.replaceAll(/\D/g, '');
const dotted = (ms: number): string => day(ms).split('-').reverse().join('.');
const american = (ms: number): string => `${day(ms).slice(5).replace('-', '/')}/2024`;

const DATE_AND_TIME = [
  ['Date', 'Time'],
  ['<DATE>', '<TIME>'],
  ['Datum', 'Uhrzeit'],
];
const TIME_FORMS: readonly TimeForm[] = [
  { stepMs: 1000, cellsOf: (ms) => [`${day(ms)} ${clock(ms)}`] },
  { stepMs: 250, cellsOf: (ms) => [iso(ms)] },
  { stepMs: MINUTE_MS, cellsOf: (ms) => [new Date(ms)] },
  { stepMs: MINUTE_MS, cellsOf: (ms) => [`${dotted(ms)} ${clock(ms).slice(0, 5)}`] },
  { stepMs: HOUR_MS, cellsOf: (ms) => [`${american(ms)} ${clock(ms)}`] },
  { stepMs: 1000, cellsOf: (ms) => [ms / 1000] },
  { stepMs: 100, cellsOf: (ms) => [ms] },
  { stepMs: DAY_MS, cellsOf: (ms) => [day(ms)] },
  { stepMs: MINUTE_MS, headings: DATE_AND_TIME, cellsOf: (ms) => [day(ms), clock(ms)] },
  { stepMs: 5000, headings: DATE_AND_TIME, cellsOf: (ms) => [digits(day(ms)), digits(clock(ms))] },
  {
    stepMs: HOUR_MS,
    headings: DATE_AND_TIME,
    cellsOf: (ms) => [day(ms), Number(digits(clock(ms)))],
  },
  {
    stepMs: 15 * MINUTE_MS,
    headings: DATE_AND_TIME,
    cellsOf: (ms) => [dotted(ms), digits(clock(ms)).slice(0, 4)],
  },
  {
    stepMs: HOUR_MS,
    headings: [['Date', 'Hour']],
    cellsOf: (ms) => [day(ms), new Date(ms).getUTCHours()],
  },
];

const TIME_HEADINGS = [
  'Time',
  'timestamp',
  'Zeitpunkt',
  'sample_time',
  'Stamp',
  'created_at',
  'when',
];
const QUANTITIES = [
  ['Temp', '°C'],
  ['RH', '%'],
  ['CO2', 'ppm'],
  ['Power', 'kW'],
  ['Wind', 'm/s'],
  ['Level', 'cm'],
] as const;

/** The same dice give the same table. */
export function randomReadings(dice: Dice): Readings {
  const form = dice.pick(TIME_FORMS)!;
  const devices = dice.oneIn(6) ? 2 + dice.below(3) : undefined;
  const steps = 6 + dice.below(dice.oneIn(10) ? 150 : 20);
  const firstMs = form.stepMs === DAY_MS ? Date.parse(day(FIRST_MS)) : FIRST_MS;
  const times = Array.from(
    { length: steps * (devices ?? 1) },
    (_, row) => firstMs + Math.floor(row / (devices ?? 1)) * form.stepMs,
  );
  const measured = dice
    .shuffled(QUANTITIES)
    .slice(0, 1 + dice.below(4))
    .map(([heading, unit]) => measuredColumn(dice, heading, unit, times.length));
  const isPeriod = devices === undefined && dice.oneIn(12);
  // If another column keeps as many rows, the name decides.
  const names = devices !== undefined || isPeriod ? ['Time', 'start_time'] : TIME_HEADINGS;
  const headings = dice.pick(form.headings ?? []) ?? [dice.pick(names)!];
  const columns = [...timeColumns(form, headings, times), ...measured];
  const other = dice.pick(otherTimeColumns(times, devices, isPeriod))!;
  if (isPeriod || dice.oneIn(3)) columns.splice(dice.oneIn(3) ? 0 : columns.length, 0, other);
  if (devices !== undefined || dice.oneIn(5)) {
    const cells = times.map((_, row) => `unit-${row % (devices ?? 1)}`);
    const label = { heading: 'Meter', unit: '-', type: 'binary 16', cells };
    columns.splice(dice.oneIn(2) ? 0 : columns.length, 0, label);
  }
  return { columns, times, measured, devices };
}

function timeColumns(
  form: TimeForm,
  headings: readonly string[],
  times: readonly number[],
): Column[] {
  return headings.map((heading, part) => ({
    heading,
    unit: 'UTC',
    type: undefined,
    cells: times.map((ms) => form.cellsOf(ms)[part]!),
  }));
}

function measuredColumn(dice: Dice, heading: string, unit: string, rows: number): Column {
  const divisor = dice.oneIn(3) ? 1 : 4;
  const hasGaps = dice.oneIn(4);
  const cells = Array.from({ length: rows }, () =>
    hasGaps && dice.oneIn(5) ? null : (dice.below(4000) - 400) / divisor,
  );
  return { heading, unit, type: 'double', cells };
}

function otherTimeColumns(
  times: readonly number[],
  devices: number | undefined,
  isPeriod: boolean,
): Column[] {
  const column = (heading: string, msOf: (row: number) => number): Column => ({
    heading,
    unit: 'UTC',
    type: 'timestamp',
    cells: times.map((_, row) => iso(msOf(row))),
  });
  if (isPeriod) return [column('end', (row) => times[row]! + 1000)];
  if (devices !== undefined)
    return ['updated_at', 'received_at'].map((name) =>
      column(name, (row) => times[row]! + 1000 + row),
    );
  return [
    column('next_service_date', () => Date.UTC(2025, 5, 20)),
    column('export_time', () => Date.UTC(2024, 11, 24, 6, 30)),
    column('Analyzer_DateTime', (row) => times[row - (row % 2)]! + 1000),
    column('batch_start', (row) => times[row - (row % 5)]! - 1000),
  ];
}
