/**
 * A fragment: the part of a query that runs in one vnode. Plain data, structured-cloneable; the
 * coordinator makes it, `runFragment` runs it where the rows are.
 */
import type { Precision, SqlType, TagValue } from '@tdnode/common';
import type { Program } from '../scalar/program.ts';

/** The ends of all time, as stored times. */
export const MIN_TIME = Number.MIN_SAFE_INTEGER;
export const MAX_TIME = Number.MAX_SAFE_INTEGER;

/** Stored times, both ends included; `from > to`: no time at all. */
export interface TimeRange {
  readonly from: number;
  readonly to: number;
}

export type Fragment =
  | RowsFragment
  | SeriesFragment
  | TagsFragment
  | CountTablesFragment
  | AggregateFragment;

/** A fragment for `explain analyze`: its last batch is one row, what was read for the others (`ScanCounts`). */
export interface CountedFragment {
  readonly kind: 'counted';
  readonly fragment: Fragment;
}

interface FragmentBase {
  readonly tables: TableSelector;
  /** Filters on tags, names and columns; the time range stands apart. Undefined: everything passes. */
  readonly filter: Condition | undefined;
  /** Bytes the fragment may hold; more fails the query. */
  readonly memoryBudgetBytes: number;
  /** One object in all fragments that differ in `tables`, `filter` and the scan's range of time alone, as far as that is known (`KnownPlans`). */
  readonly shape?: object;
}

export type TableSelector =
  | { readonly kind: 'one'; readonly uid: number }
  | { readonly kind: 'children'; readonly stableUid: number };

/** What a fragment reads of each table. */
export interface ScanPart extends TimeRange {
  /** Columns besides the time column; `index` in expressions and conditions counts in here. */
  readonly columns: readonly ScanColumn[];
}

export interface ScanColumn {
  /** Below 0: computed. */
  readonly colId: number;
  readonly type: SqlType;
  /** What a computed column is made of. */
  readonly program?: Program;
}

/** The stored columns that these, computed or not, are read from; each once. */
export function storedColumns(columns: readonly ScanColumn[]): number[] {
  const stored = new Set<number>();
  for (const { colId, program } of columns) {
    if (program === undefined) stored.add(colId);
    else for (const step of program.steps) if (step.kind === 'column') stored.add(step.colId);
  }
  return [...stored];
}

/** Rows, projected. Without order they come table by table; ordered, the last output is the key. */
export interface RowsFragment extends FragmentBase {
  readonly kind: 'rows';
  readonly scan: ScanPart;
  readonly outputs: readonly RowOutput[];
  /** `time`: rows of all tables in time order; `name`: tables in name order; `none`: as they come. */
  readonly order: 'none' | 'time' | 'name';
  readonly descending: boolean;
  /** At most so many rows are wanted from this fragment. */
  readonly limit: number | undefined;
  /** The same of each table; unless the order is `time`. */
  readonly tableLimit: number | undefined;
}

/** Functions of neighbouring rows, each table by itself, with outputs of the same rows. */
export interface SeriesFragment extends FragmentBase {
  readonly kind: 'series';
  readonly scan: ScanPart;
  readonly functions: readonly FunctionCall[];
  /** Types of their values. */
  readonly types: readonly SqlType[];
  readonly outputs: readonly (RowOutput | { readonly kind: 'series'; readonly index: number })[];
  /** At most so many rows are wanted of each table. */
  readonly limit: number | undefined;
}

export type RowOutput =
  | { readonly kind: 'time' }
  | { readonly kind: 'column'; readonly index: number }
  | TagOutput;

/** One row a table, tags and names only. */
export interface TagsFragment extends FragmentBase {
  readonly kind: 'tags';
  readonly outputs: readonly TagOutput[];
  /** Repeated values of the single output, a tag, may be left out. */
  readonly distinct: boolean;
  /** `name`: ascending (or descending) by table name, which is the last output then. */
  readonly order: 'none' | 'name';
  readonly descending: boolean;
  readonly limit: number | undefined;
}

export type TagOutput =
  | { readonly kind: 'tag'; readonly colId: number; readonly type: SqlType }
  | { readonly kind: 'tbname' }
  | { readonly kind: 'constant'; readonly value: TagValue; readonly type: SqlType }
  | { readonly kind: 'computed'; readonly program: Program; readonly type: SqlType };

/** `count(tbname)`: the number of tables, as the partial state of one `count`. */
export interface CountTablesFragment extends FragmentBase {
  readonly kind: 'count-tables';
  readonly functions: number;
}

/**
 * Partial aggregation. Columns of its batches: group keys, window start (for windows that depend on the rows: number, start and
 * end), partial columns of each function in order, companions. One row a (group, window), or one an entry where the function is
 * `top` or `bottom`.
 */
export interface AggregateFragment extends FragmentBase {
  readonly kind: 'aggregate';
  readonly scan: ScanPart;
  readonly functions: readonly FunctionCall[];
  readonly groupBy: readonly GroupKey[];
  readonly window: Window | undefined;
  /** Values that go with the row a selector takes. */
  readonly companions: readonly CompanionSource[];
  /** Index of the selector whose rows the companions follow; -1 without companions. */
  readonly companionOf: number;
  /** The functions are `interp` and take values at points of time. */
  readonly interp: Interpolation | undefined;
  /** Calls continue from each table's last value before the scanned range. */
  readonly lookBack: LookBackRange | undefined;
  /** Of each group only these windows are wanted; more may come. Undefined, or not there: all. */
  readonly windowLimit?: WindowLimit | undefined;
}

/** How far values are held beyond the rows of a scan. */
export interface LookBackRange {
  /** No earlier row is looked at. */
  readonly from: number;
  /** The last value holds up to and including this time; undefined: it ends with its row. */
  readonly heldTo: number | undefined;
}

/** The first windows with a result, by time or from the newest on. */
export interface WindowLimit {
  /** At least 1. */
  readonly count: number;
  readonly descending: boolean;
}

/** How `interp` finds the value at a point of time that has no row. */
export interface Interpolation {
  /** The points, `step` ticks apart; undefined: the start of each window. */
  readonly points: (TimeRange & { readonly step: number }) | undefined;
  /** Points before the first row and after the last have values too, if the mode needs no row on that side. */
  readonly extends: boolean;
  readonly mode: FillMode;
  /** `value`: the value of each function. */
  readonly values: readonly (FilledValue | null)[];
}

/** What a fill clause puts into a column. */
export type FilledValue = NonNullable<TagValue>;
export type FillMode = 'none' | 'null' | 'value' | 'prev' | 'next' | 'linear';

export interface FunctionCall {
  readonly name: string;
  /** Index in `scan.columns`, TIME_INPUT, or NO_INPUT (`count(*)`). */
  readonly input: number;
  readonly type: SqlType;
  /** Constant arguments after the column: k of `top`. */
  readonly parameters: readonly number[];
  readonly ticksPerSecond: number;
  /** All rows are in one fragment: its partial state may as well be the result. */
  readonly isWhole: boolean;
  /** Somebody wants the time or the table of the row this selector takes. */
  readonly tracksRow: boolean;
  /** A window in which a table has no value takes its last known one. */
  readonly carries?: boolean;
}

export const TIME_INPUT = -1;
export const NO_INPUT = -2;

export type GroupKey =
  | { readonly kind: 'tag'; readonly colId: number; readonly type: SqlType }
  | { readonly kind: 'tbname' }
  | { readonly kind: 'column'; readonly index: number; readonly type: SqlType };

export type CompanionSource = GroupKey;

export type Window = IntervalWindow | RowWindow;

/** Windows that depend on the rows. All rows of a group must come from one table. */
export type RowWindow = SessionWindow | StateWindow | EventWindow | CountWindow;

/** Windows whose places do not depend on the rows. */
export type IntervalWindow = FixedWindow | DayWindow | CalendarWindow;

/** Rows of which none is more than `gap` ticks after the one before; called by the time of their first row. */
export interface SessionWindow {
  readonly kind: 'session';
  readonly gap: number;
  readonly precision: Precision;
}

/** Neighbouring rows with the same value of a column; rows where it is NULL take no part. */
export interface StateWindow {
  readonly kind: 'state';
  /** Index in `scan.columns`. */
  readonly index: number;
}

/** From a row where one condition holds to the next where the other does, which may be the same row. */
export interface EventWindow {
  readonly kind: 'event';
  /** Indexes in `scan.columns`. */
  readonly opens: number;
  readonly closes: number;
}

/** A window of `rows` rows begins every `step` rows. */
export interface CountWindow {
  readonly kind: 'count';
  readonly rows: number;
  readonly step: number;
}

/** Windows `[start, start + width)` whose starts are `phase` modulo `step`; ticks. `step ≤ width`. */
export interface FixedWindow {
  readonly kind: 'fixed';
  readonly width: number;
  readonly step: number;
  readonly phase: number;
  readonly precision: Precision;
}

/** Windows that begin every so many days of a zone's clock, shifted by an offset; ticks. `step ≤ width`. */
export interface DayWindow {
  readonly kind: 'days';
  readonly width: number;
  /** Whole days. */
  readonly step: number;
  readonly offset: number;
  readonly zone: string;
  readonly precision: Precision;
}

/** Windows of whole months in a zone's calendar, shifted by an offset. */
export interface CalendarWindow {
  readonly kind: 'calendar';
  readonly months: number;
  readonly offsetMonths: number;
  /** Ticks. */
  readonly offset: number;
  readonly zone: string;
  readonly precision: Precision;
}

/** A filter. `index` counts in `scan.columns`. */
export type Condition =
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Condition[] }
  | { readonly kind: 'test'; readonly operand: Operand; readonly test: Test }
  /** Tags and the table's name alone decide: the program's value is 1. */
  | { readonly kind: 'table'; readonly program: Program }
  | { readonly kind: 'constant'; readonly value: boolean };

export type Operand =
  | { readonly source: 'column'; readonly index: number }
  | { readonly source: 'tag'; readonly colId: number }
  | { readonly source: 'tbname' };

export type Test =
  /** Within `[low, high]`; negated: outside. NULL never passes. */
  | {
      readonly kind: 'range';
      readonly low: number | bigint;
      readonly high: number | bigint;
      readonly negated: boolean;
    }
  | { readonly kind: 'text'; readonly bytes: Uint8Array; readonly negated: boolean }
  /** `%` any run, `_` one character (NCHAR) or byte (BINARY), letters without regard to case. */
  | { readonly kind: 'like'; readonly pattern: Uint8Array; readonly characters: boolean }
  | { readonly kind: 'null'; readonly negated: boolean }
  | { readonly kind: 'names'; readonly names: readonly string[] };
