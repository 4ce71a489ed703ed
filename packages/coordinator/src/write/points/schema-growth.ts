/**
 * Matches the points of one measurement against its supertable: what must be added or widened, and
 * which points cannot be stored. Pure.
 */
import { SqlType, isStringType, typeWidth, hasLength, type TagValue } from '@tdnode/common';
import { forbiddenSeries } from '../../tables/series-tables.ts';
import type { FieldColumn } from '../rows/field-column.ts';
import { withOverflow } from './overflow.ts';
import type { PointRows } from './point-batch.ts';
import { SchemaDraft, type Need } from './schema-draft.ts';
import type { SeriesKey } from './series-key.ts';
import { isPermitted, tagValuesOf, type Supertable } from './supertable.ts';
import type { UsedMeasurements } from './used-measurements.ts';

/** A series whose child table is to be found or created. */
export interface NewSeries {
  readonly series: number;
  readonly key: SeriesKey;
  readonly tags: readonly TagValue[];
}

/** What must happen before the rows that are not refused can be sent. */
export interface Growth {
  /** The DDL to run, after which the request is parsed again. */
  readonly statements: readonly string[];
  /** The series that need child tables. Empty while there are statements to run first. */
  readonly series: readonly NewSeries[];
  /** Whether `schema_lock` has refused a row. */
  readonly hasMetLock: boolean;
}

/** The inputs of `planGrowth` other than the rows. */
export interface GrowthContext {
  /** The supertable's name as SQL. */
  readonly table: string;
  /** The time column of a new supertable, unless a field or tag has that name. */
  readonly timeName: string;
  /**
   * Returns the key of a series that has no table yet, undefined if it has one, or a reason for
   * refusing its rows.
   */
  readonly keyOf: (series: number) => SeriesKey | string | undefined;
  /** Set when the schema cannot be changed: the reason for refusing the rows that need a change. */
  readonly frozenReason?: string;
}

/** Whether every field has a column that is wide enough, as in nearly every request. */
export function fieldsFit({ fields }: PointRows): boolean {
  for (let i = 0; i < fields.length; i++) if (mayNeedGrowth(fields[i]!)) return false;
  return true;
}

function mayNeedGrowth({ filled, column, maxTextBytes }: FieldColumn): boolean {
  return filled > 0 && (column === undefined || maxTextBytes > column.bytes);
}

/**
 * Plans the schema changes and child tables that the rows need. Rows are taken in request order:
 * one whose changes would exceed a limit is marked as refused, and later rows still get their
 * columns.
 */
export function planGrowth(
  rows: PointRows,
  { table, timeName, keyOf, frozenReason }: GrowthContext,
): Growth {
  const stored = rows.stored!;
  let draft: SchemaDraft | undefined;
  let hasMetLock = false;
  const growing = rows.fields.filter(mayNeedGrowth);
  const admitted = new Map<number, NewSeries | undefined>();
  for (let row = 0; row < rows.rows; row++) {
    if (rows.refused.has(row)) continue;
    const series = rows.series[row]!;
    const key = admitted.has(series) ? undefined : keyOf(series);
    const tags = typeof key === 'object' ? tagValuesOf(key, stored) : key;
    if (typeof tags === 'string') {
      rows.refuse(row, tags);
      continue;
    }
    if (growing.length === 0 && key === undefined) continue;
    if (growing.length === 0 && typeof key === 'object' && tags !== undefined) {
      admitted.set(series, { series, key, tags });
      continue;
    }
    draft ??= new SchemaDraft(rows.name, stored, timeName);
    const needs = fieldNeeds(growing, row, draft, stored);
    const placed =
      typeof key === 'object' && tags === undefined
        ? placeTags(key, stored, draft)
        : { values: tags, needs: [], needsOverflowTag: false };
    const { values, needsOverflowTag } = placed;
    if (typeof values === 'string') {
      rows.refuse(row, values);
      continue;
    }
    needs.push(...placed.needs);
    const changesSchema = needs.length > 0 || needsOverflowTag;
    hasMetLock ||= stored.isLocked && changesSchema;
    const problem = changesSchema
      ? (reasonOfGrants(keyOf(series), rows) ??
        frozenReason ??
        draft.admit(needs, needsOverflowTag))
      : undefined;
    if (problem !== undefined) rows.refuse(row, problem);
    else if (typeof key === 'object') admitted.set(series, values && { series, key, tags: values });
  }
  const statements = draft?.statements(table) ?? [];
  const series =
    statements.length > 0 ? [] : [...admitted.values()].filter((one) => one !== undefined);
  return { statements, series, hasMetLock };
}

/**
 * Like `planGrowth`, for shared rows whose fields fit. Returns the series that need child tables, by
 * the position of their measurement, or undefined if a supertable has to change first.
 */
export function planSharedTables(
  rows: PointRows,
  measurements: UsedMeasurements,
  keyOf: GrowthContext['keyOf'],
): (NewSeries[] | undefined)[] | undefined {
  const byPosition: (NewSeries[] | undefined)[] = [];
  const admitted = new Set<number>();
  for (let row = 0; row < rows.rows; row++) {
    const series = rows.series[row]!;
    const key = rows.refused.has(row) || admitted.has(series) ? undefined : keyOf(series);
    if (key === undefined) continue;
    const position = measurements.positionOf(series);
    const tags =
      typeof key === 'string' ? key : tagValuesOf(key, measurements.supertableAt(position));
    if (tags === undefined) return undefined;
    if (typeof tags === 'string') rows.refuse(row, tags);
    else {
      (byPosition[position] ??= []).push({ series, key: key as SeriesKey, tags });
      admitted.add(series);
    }
  }
  return byPosition;
}

/** A point that the mnode will refuse must not change the supertable first. */
function reasonOfGrants(
  key: SeriesKey | string | undefined,
  { name, stored }: PointRows,
): string | undefined {
  return typeof key === 'object' && !isPermitted(key, stored!) ? forbiddenSeries(name) : undefined;
}

function fieldNeeds(
  fields: readonly FieldColumn[],
  row: number,
  draft: SchemaDraft,
  { isLocked }: Supertable,
): Need[] {
  const needs: Need[] = [];
  for (const field of fields) {
    // `hasSentNull` does not say which row sent the NULL, so a locked schema must not refuse this
    // row for it.
    if (field.isNull(row) && (isLocked || !field.hasSentNull)) continue;
    const { name, type } = field;
    const bytes = isStringType(type) ? Math.max(1, field.lengthOf(row)) : typeWidth(type);
    if (bytes > (draft.find(name, 'field')?.bytes ?? 0))
      needs.push({ name, role: 'field', type, bytes });
  }
  return needs;
}

/** Where the tags of a series go. */
interface PlacedTags {
  /** See `tagValuesOf`. */
  readonly values: TagValue[] | string | undefined;
  readonly needs: readonly Need[];
  readonly needsOverflowTag: boolean;
}

/** Plans the tags of a series that does not fit the supertable as it is. */
function placeTags(key: SeriesKey, stored: Supertable, draft: SchemaDraft): PlacedTags {
  const needs = tagNeeds(key, draft);
  // A locked schema gets no overflow tag, so that the refusal names the series' own label.
  const hasOverflow = stored.overflowTag !== undefined || !stored.isLocked;
  const misfits = key.hasLabels && hasOverflow ? draft.misfits(needs) : new Set<string>();
  if (misfits.size === 0) return { values: undefined, needs, needsOverflowTag: false };
  return {
    values: tagValuesOf(withOverflow(key.tags, misfits), stored),
    needs: needs.filter(({ name }) => !misfits.has(name)),
    needsOverflowTag: stored.overflowTag === undefined,
  };
}

function tagNeeds({ tags }: SeriesKey, draft: SchemaDraft): Need[] {
  const needs: Need[] = [];
  for (const [name, value] of tags) {
    const { type, bytes: room } = draft.find(name, 'tag') ?? { type: SqlType.NCHAR, bytes: 0 };
    if (!hasLength(type)) continue;
    const bytes = Math.max(
      1,
      type === SqlType.NCHAR ? [...value].length : Buffer.byteLength(value),
    );
    if (bytes > room) needs.push({ name, role: 'tag', type, bytes });
  }
  return needs;
}
