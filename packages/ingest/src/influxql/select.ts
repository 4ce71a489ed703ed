/** Runs a `select`: finds what it reads, asks the vnodes, computes the columns of each series. */
import type { MnodeService, TableMeta } from '@tdnode/rpc';
import type { RequestContext, SqlService } from '@tdnode/taosc';
import { kindOf } from '../points/field-kind.ts';
import { TAG_OF_NONE } from '../store/schema-changes.ts';
import type { Answer, SeriesRows } from './answer.ts';
import { InfluxQueryError, timeRangeOf } from './condition.ts';
import { checkColumns, evaluate, isPlain } from './evaluate.ts';
import { columnsOf, groupTagsOf, type Column, type Names } from './expand.ts';
import { inheriting, namesOf, pointsOfAnswers } from './inner-select.ts';
import { readGroups } from './read.ts';
import { requestFor } from './request.ts';
import type { PointGroup } from './stream.ts';
import type { Select, Source } from './syntax.ts';

/** Windows that a series may have. */
const MAX_WINDOWS = 1_000_000;
/** Statements within each other. */
const MAX_DEPTH = 8;

/** What a `select` works with. */
export interface SelectServices {
  readonly sql: SqlService;
  readonly mnode: MnodeService;
  readonly context: RequestContext;
  readonly nowMs: number;
  /** The stables of a source; throws TaosError for whoever may not see them. */
  readonly tablesOf: (source: Exclude<Source, { kind: 'query' }>) => Promise<readonly TableMeta[]>;
}

/** What the columns are computed of. */
interface Wanted {
  readonly select: Select;
  readonly columns: readonly Column[];
  readonly groupTags: readonly string[];
}

/** Runs the statement; throws TaosError and InfluxQueryError. */
export async function runSelect(
  select: Select,
  services: SelectServices,
  depth = 0,
): Promise<Answer> {
  if (depth > MAX_DEPTH) throw new InfluxQueryError(`more than ${MAX_DEPTH} nested subqueries`);
  const { nowMs } = services;
  const tables: TableMeta[] = [];
  const inner: Answer[] = [];
  for (const source of select.sources)
    if (source.kind === 'query')
      inner.push(await runSelect(inheriting(source.select, select, nowMs), services, depth + 1));
    else tables.push(...(await services.tablesOf(source)));
  const names = joinedNames([...tables.map(namesOfTable), namesOf(inner)]);
  const groupTags = groupTagsOf(select, names.tags);
  const columns = columnsOf(select, names, groupTags);
  checkColumns(columns);
  if (select.window !== undefined && isPlain(columns))
    throw new InfluxQueryError('GROUP BY requires at least one aggregate function');

  const { from, to } = select.where === undefined ? {} : timeRangeOf(select.where, { nowMs });
  const { window, fill = 'null' } = select;
  const now = BigInt(Math.floor(nowMs)) * 1_000_000n;
  const shape = { window, fill, from, to: to ?? now, maxWindows: MAX_WINDOWS };
  const series: SeriesRows[] = [];
  for (const table of tables) {
    const read = await readTable(table, { select, columns, groupTags }, services);
    for (const group of read.groups) {
      const rows = evaluate(columns, group, { ...shape, from: read.from });
      series.push({ name: table.name, tags: group.tags, rows });
    }
  }
  for (const name of new Set(inner.flatMap((answer) => answer.series.map((one) => one.name))))
    for (const group of pointsOfAnswers(name, inner, select.where, groupTags))
      series.push({ name, tags: group.tags, rows: evaluate(columns, group, shape) });
  return { tags: groupTags, columns: columns.map(({ name }) => name), series };
}

function joinedNames(all: readonly Names[]): Names {
  return {
    fields: new Map(all.flatMap(({ fields }) => [...fields])),
    tags: [...new Set(all.flatMap(({ tags }) => tags))].sort(),
  };
}

function namesOfTable({ schema }: TableMeta): Names {
  const fields = schema.columns
    .slice(1)
    .map((column) => [column.name, kindOf(column) ?? 'integer'] as const);
  const tags = schema.tags.map((tag) => tag.name).filter((tag) => tag !== TAG_OF_NONE);
  return { fields: new Map(fields), tags };
}

/** The points of a measurement, and the first time that was asked for. */
async function readTable(
  table: TableMeta,
  { select, columns, groupTags }: Wanted,
  { mnode, sql, context, nowMs }: SelectServices,
): Promise<{ readonly groups: readonly PointGroup[]; readonly from: bigint | undefined }> {
  const { schema, db, name } = table;
  const { precision } = (await mnode.database(db))!.options;
  const parts = { select, columns, names: namesOfTable(table), groupTags, nowMs };
  const request = requestFor(parts, { db, name, schema, precision });
  if (request === undefined) return { groups: [], from: undefined };
  const result = await sql.execute(Buffer.from(request.sql), context);
  if (result.kind !== 'rows') return { groups: [], from: undefined };
  const groups = await readGroups(result, request);
  // A tag that the measurement lacks is an empty one.
  const places = groupTags.map((tag) => request.tags.indexOf(tag));
  const tagsOf = (group: PointGroup): string[] => places.map((at) => group.tags[at] ?? '');
  return { groups: groups.map((one) => ({ ...one, tags: tagsOf(one) })), from: request.from };
}
