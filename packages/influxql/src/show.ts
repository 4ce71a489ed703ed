/** Runs `show …` statements, which list metadata of databases and measurements. */
import { printName, printTableName } from '@tdnode/sql';
import { contextWith, firstColumnStrings, writeSeriesKey } from '@tdnode/coordinator';
import { NEVER, whereClause } from './compile/condition.ts';
import { tagValue } from './compile/stored-values.ts';
import { isNull } from './compile/values.ts';
import {
  measurementsOf,
  requireDatabase,
  type Measurement,
  type NamedSource,
} from './measurements.ts';
import { isInternalTag, namesOfSchema, shownName } from './names.ts';
import { durationText } from './policy.ts';
import type { SeriesHead, SeriesPart } from './results-json.ts';
import { cellOf } from './series.ts';
import { reserve, type QuerySession } from './session.ts';
import type { Show } from './syntax.ts';
import { tagConditionSql } from './tag-condition.ts';
import { withoutTimes } from './time-range.ts';

/** A series of a result. */
interface Listing {
  readonly head: SeriesHead;
  readonly rows: readonly (readonly unknown[])[];
}

type Rows = readonly (readonly string[])[];

/** The memory overhead of one tag value, in addition to its text. */
const VALUE_BYTES = 96;

const ROWS_PER_PART = 1024;

/** Yields the requested lists. Throws TaosError and InfluxQueryError. */
export async function* show(statement: Show, outer: QuerySession): AsyncGenerator<SeriesPart> {
  const session = { ...outer, db: statement.db ?? outer.db };
  const list = statement.cardinality === undefined ? listings : cardinalities;
  for (const { head, rows } of await list(statement, session))
    for (let from = 0; from === 0 || from < rows.length; from += ROWS_PER_PART)
      yield {
        head: from === 0 ? head : undefined,
        rows: JSON.stringify(rows.slice(from, from + ROWS_PER_PART)).slice(1, -1),
      };
}

function namedSources({ sources }: Show): NamedSource[] {
  return sources.filter((one) => one.kind !== 'query');
}

/** All counts are exact, also those that InfluxDB estimates. */
async function cardinalities(statement: Show, session: QuerySession): Promise<readonly Listing[]> {
  const { what, cardinality, sources, where } = statement;
  const request = { statement, session };
  const counts: (readonly [name: string, count: number])[] = [];
  for (const one of await measurementsOf(namedSources(statement), session)) {
    let count = Number(await hasSeries(one, request));
    if (count > 0 && what === 'series') count = (await seriesKeys(one, request)).length;
    else if (count > 0 && Object.hasOwn(heads, what))
      count = (await rowsOf(what as keyof typeof heads, one, request)).length;
    if (count > 0) counts.push([one.table.name, count]);
  }
  const total = [[counts.reduce((sum, [, count]) => sum + count, 0)]];
  const isEstimate = cardinality === 'total' && sources.length === 0 && where === undefined;
  if (isEstimate && (what === 'series' || what === 'measurements'))
    return [listing(undefined, ['cardinality estimation'], total)];
  if (what === 'measurements')
    return counts.length === 0 ? [] : [listing(undefined, ['count'], total)];
  return counts.map(([name, count]) => listing(name, ['count'], [[count]]));
}

async function listings(statement: Show, session: QuerySession): Promise<readonly Listing[]> {
  const { what } = statement;
  const listed = (name: string | undefined, columns: readonly string[], rows: Rows): Listing[] =>
    rows.length === 0 ? [] : [listing(name, columns, page(rows, statement))];
  if (what === 'databases') {
    const names = await firstColumnStrings(
      await session.data.query('show databases', session.context),
    );
    return [listing('databases', ['name'], page(oneColumn(names), statement))];
  }
  if (what === 'retention policies') {
    const { options } = await requireDatabase(undefined, session);
    const columns = ['name', 'duration', 'shardGroupDuration', 'replicaN', 'default'];
    return [
      listing(undefined, columns, [
        ['autogen', durationText(options.keep[2]), '168h0m0s', 1, true],
      ]),
    ];
  }
  const measurements = await measurementsOf(namedSources(statement), session);
  const request = { statement, session };
  if (what === 'measurements') {
    const names: string[] = [];
    for (const one of measurements) if (await hasSeries(one, request)) names.push(one.table.name);
    return listed('measurements', ['name'], oneColumn(names));
  }
  if (what === 'series') {
    const keys: (readonly string[])[] = [];
    for (const one of measurements) keys.push(await seriesKeys(one, request));
    return listed(undefined, ['key'], oneColumn([...new Set(keys.flat())].sort()));
  }
  const series: Listing[] = [];
  for (const one of measurements)
    if (what !== 'tag keys' || (await hasSeries(one, request)))
      series.push(...listed(one.table.name, heads[what], await rowsOf(what, one, request)));
  return series;
}

const heads = {
  'tag keys': ['tagKey'],
  'field keys': ['fieldKey', 'fieldType'],
  'tag values': ['key', 'value'],
};

function oneColumn(values: readonly string[]): Rows {
  return values.map((value) => [value]);
}

function listing(
  name: string | undefined,
  columns: readonly string[],
  rows: readonly (readonly unknown[])[],
): Listing {
  return { head: { name, tags: undefined, columns }, rows };
}

function page<T>(rows: readonly T[], { offset, limit }: Show): readonly T[] {
  return rows.slice(offset, limit === undefined ? undefined : offset + limit);
}

interface ShowRequest {
  readonly statement: Show;
  readonly session: QuerySession;
}

function tagsOf({ table }: Measurement): string[] {
  return namesOfSchema(table.schema).tags.toSorted();
}

/** Whether a measurement has a series that meets the condition. */
async function hasSeries(measurement: Measurement, request: ShowRequest): Promise<boolean> {
  return (
    request.statement.where === undefined || (await tagRows([], measurement, request)).length > 0
  );
}

async function rowsOf(
  what: keyof typeof heads,
  measurement: Measurement,
  request: ShowRequest,
): Promise<Rows> {
  const tags = tagsOf(measurement);
  if (what === 'tag keys') return oneColumn(tags.map(shownName));
  if (what === 'field keys')
    return Array.from(namesOfSchema(measurement.table.schema).fields, ([name, kind]) => [
      shownName(name),
      kind,
    ]).sort(([a], [b]) => (a! < b! ? -1 : 1));
  const { keys } = request.statement;
  const isRequested = (name: string): boolean =>
    keys.some((key) =>
      typeof key === 'string' ? key === name : request.session.patterns.get(key.pattern).test(name),
    );
  const rows: string[][] = [];
  // A key that is no tag may be a label in the overflow tag.
  const known = new Set(tags.map(shownName));
  const others = keys.filter((key) => typeof key === 'string').filter((key) => !known.has(key));
  const requested = tags.filter((one) => isRequested(shownName(one)));
  for (const tag of [...new Set([...requested, ...others])].sort()) {
    const value = tagValue(tag, measurement.table.schema, ({ name }) => printName(name));
    if (isNull(value) || isInternalTag(tag)) continue;
    const values = (await tagRows([value.sql], measurement, request)).flatMap(([one]) => one ?? []);
    for (const one of new Set(values.sort())) rows.push([shownName(tag), one]);
  }
  return rows;
}

/** The keys of all series: one per child table. */
async function seriesKeys(
  measurement: Measurement,
  request: ShowRequest,
): Promise<readonly string[]> {
  const tags = tagsOf(measurement);
  return (await tagRows(tags.map(printName), measurement, request)).map((values) => {
    const given = tags.flatMap((tag, i): [string, string][] =>
      values[i] === undefined ? [] : [[shownName(tag), values[i]]],
    );
    return writeSeriesKey({ measurement: measurement.table.name, tags: given });
  });
}

/** These tags, given as SQL, of the child tables that meet the condition; undefined where a series has none. */
async function tagRows(
  tags: readonly string[],
  measurement: Measurement,
  { statement, session }: ShowRequest,
): Promise<readonly (readonly (string | undefined)[])[]> {
  const { table } = measurement;
  const { schema } = table;
  if (schema.tags.length === 0) return [];
  const where = statement.where && withoutTimes(statement.where);
  const condition = tagConditionSql(where, measurement, session);
  if (condition === NEVER) return [];
  const selected = tags.length === 0 ? printName(schema.tags[0]!.name) : tags.join(', ');
  const rowsOfTags = statement.what === 'series' ? 'tags' : 'distinct';
  const result = await session.data.query(
    `select ${rowsOfTags} ${selected} from ${printTableName(table)}${whereClause([condition])}`,
    contextWith(session.context, { dialect: 3, isTranslated: true }),
  );
  const rows: (string | undefined)[][] = [];
  for await (const { rows: count, columns } of result.batches) {
    const textBytes = columns.reduce(
      (sum, one) => sum + (one.kind === 'str' ? one.offsets[count]! - one.offsets[0]! : 0),
      0,
    );
    reserve(session, count * columns.length * VALUE_BYTES + 4 * textBytes);
    for (let row = 0; row < count; row++)
      rows.push(tags.map((_, i) => cellOf(columns[i]!, row, result.columns[i]!.type)?.toString()));
  }
  return rows;
}
