/** States how the timestamps of a file were read. */
import { formatTimestamp, type Precision, type TimeZone } from '@tdnode/common';
import { partsOf } from '../plan/file-columns.ts';
import type { ImportPlan } from '../plan/import-plan.ts';
import type { TimeConverter } from '../time/time-converter.ts';
import type { FORMAT_NAMES, TimeReading } from '../time/time-reading.ts';
import type { Row } from './row-converter.ts';
import type { RowSequencer } from './row-sequencer.ts';

/** The choices about a file's timestamps, and their result. */
export interface TimeSummary {
  /** The file's columns, as options name them. */
  readonly columns: readonly string[];
  /** The first valid time as written, and how it was read. */
  readonly example: string;
  readonly format: keyof typeof FORMAT_NAMES;
  readonly hasPeriods: boolean;
  /** Undefined if no value needed a zone: each has an offset, or counts from 1970. */
  readonly zone: { readonly name: string; readonly source: TimeReading['zoneSource'] } | undefined;
  /** The earliest and latest time, in the session's zone and with its offset. */
  readonly range: readonly [string, string] | undefined;
}

/** Undefined if the file has no valid time. */
export function timeSummaryOf(
  { columns, precision }: ImportPlan,
  { first, last }: RowSequencer,
  sessionZone: TimeZone,
): TimeSummary | undefined {
  const column = columns.find(({ role }) => role === 'time')!;
  const { example, reading, hasUsedZone } = column.converter as TimeConverter;
  if (example === undefined) return undefined;
  const text = ({ time }: Row): string => timeText(time, precision, sessionZone, true);
  return {
    columns: partsOf(column).map(({ name }) => name),
    example: example.text,
    format: example.format,
    hasPeriods: reading.hasPeriods,
    zone: hasUsedZone ? { name: reading.zone!.name, source: reading.zoneSource } : undefined,
    range: first === undefined ? undefined : [text(first), text(last!)],
  };
}

/** Formats a time. Numbers beyond the calendar stay as they are. */
export function timeText(
  ticks: number | bigint,
  precision: Precision,
  zone: TimeZone,
  hasOffset: boolean,
): string {
  if (!(Math.abs(Number(ticks)) < (precision === 'ms' ? 8e15 : 8e18))) return String(ticks);
  const style = hasOffset ? 'rfc3339' : 'local';
  return formatTimestamp(BigInt(ticks), precision, zone, style).replace('T', ' ');
}
