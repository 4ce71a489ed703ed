/** Gathers what a file shows about each of its bound columns, and chooses their converters. */
import type { SqlType } from '@tdnode/common';
import { shown } from '../import-error.ts';
import { titleOf } from '../read/lines.ts';
import type { TableFile } from '../read/table-file.ts';
import { mentionsZone, zoneInHeading } from '../time/header-hints.ts';
import type { TimeConverter } from '../time/time-converter.ts';
import type { ColumnEvidence, TimeContext } from '../time/time-reading.ts';
import { ColumnProfile } from '../values/column-profile.ts';
import { converterFor, isNumericType, sqlTypeOf } from '../values/converter-for.ts';
import type { Converter } from '../values/converters.ts';
import type { FractionRule } from '../values/number-converter.ts';
import { fieldOf, hasWidth, partsOf, type Binding } from './file-columns.ts';

/** A column of the table, with the converter for its fields. */
export interface PlannedColumn extends Binding {
  readonly sqlType: SqlType;
  readonly converter: Converter;
}

/** Throws ImportError if a column is ambiguous. */
export function withConverters(
  bindings: readonly Binding[],
  file: TableFile,
  given: TimeContext & { readonly isNewTable: boolean },
): PlannedColumn[] {
  const evidence = bindings.map((binding) => evidenceOf(binding, file));
  const context = {
    ...given,
    separator: file.separator,
    countsFrom1904: file.countsFrom1904,
    numeric: evidence.filter(({ type }) => isNumericType(type)).map(({ profile }) => profile),
    titles: file.layout.preamble.map(titleOf),
    hasUnlabelledTimes: evidence.some(
      ({ type, profile, joined, labels = [] }) =>
        type === 'timestamp' &&
        profile.hasLocalTime &&
        !(joined ?? profile).isDay &&
        labels.every((label) => zoneInHeading(label)?.zone === undefined),
    ),
  };
  const columns = bindings.map((binding, i) => ({
    ...binding,
    sqlType: sqlTypeOf(binding.type),
    converter: converterFor(
      { ...evidence[i]!, fractions: fractionRuleOf(binding, given) },
      context,
    ),
  }));
  given.notes.push(...zoneColumnNotes(columns), ...columns.flatMap(mixedDateNotes));
  return columns;
}

function fractionRuleOf(
  { role }: Binding,
  { options, isNewTable }: TimeContext & { readonly isNewTable: boolean },
): FractionRule {
  const { fractions = 'widen' } = options;
  // A tag cannot be widened. A new table has an integer column for fractions only if the option
  // `types` asks for it, so that is not widened either.
  return fractions === 'widen' && (role === 'tag' || isNewTable) ? 'refuse' : fractions;
}

/**
 * Warns of a column with both date cells and dates as text. A spreadsheet converts only the dates
 * that fit its own order of day and month, so it may have swapped the two in those cells.
 */
function mixedDateNotes({ name, type, source: { profile } }: Binding): string[] {
  const { storedTimes, firstDateText: example } = profile;
  if (type !== 'timestamp' || storedTimes === 0 || example === undefined) return [];
  return [
    `column ${name} has both date cells and text, such as ${shown(example.text)} in line ${example.line}; check that the spreadsheet has not swapped day and month in the cells`,
  ];
}

function evidenceOf(
  binding: Binding,
  { layout, sample, hasSqlLiterals = false }: TableFile,
): ColumnEvidence & Pick<Binding, 'type'> {
  const { name, type, source, pattern } = binding;
  const parts = partsOf({ ...binding, milliseconds: undefined });
  let joined: ColumnProfile | undefined;
  if (parts.length > 1 || pattern !== undefined) {
    joined = new ColumnProfile();
    for (const row of sample) {
      const field = hasWidth(row, layout.width) ? fieldOf(binding, row.fields) : null;
      if (field !== null)
        joined.add(pattern === undefined ? field : (pattern.rewrite(field) ?? null), row.line);
    }
  }
  const labels = parts.flatMap(({ heading, index }) => [
    heading,
    ...layout.units.map(({ fields }) => fields[index] ?? ''),
  ]);
  // The shell exports local times even from a column named `time_utc`, so in its files a heading
  // says nothing about the zone.
  const isExported = hasSqlLiterals && source.heading === source.name;
  const profile = pattern === undefined ? source.profile : joined!;
  return { name, type, profile, pattern, joined, labels: isExported ? [] : labels };
}

/** A column of zones may describe the device rather than the timestamp, so it is only pointed out. */
function zoneColumnNotes(columns: readonly PlannedColumn[]): string[] {
  const time = columns.find(({ role }) => role === 'time')!;
  const zones = columns.find((one) => one !== time && mentionsZone(one.source.heading));
  const { zoneSource } = (time.converter as TimeConverter).reading;
  if (zones === undefined || zoneSource !== 'session' || !time.source.profile.hasLocalTime)
    return [];
  const names = [...partsOf(time), zones.source].map(({ name }) => name).join();
  return [
    `column ${zones.source.name} is not applied to the timestamp; set timezone, or time='${names}' if it has offsets such as +01:00`,
  ];
}
