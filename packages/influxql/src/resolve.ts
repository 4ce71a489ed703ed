/** Finds what a select reads, and expands its wildcards. */
import type { FieldKind } from '@tdnode/coordinator';
import { checkColumns } from './compile/columns.ts';
import { columnsOf, groupTagsOf, type Column } from './expand.ts';
import { arePointwise, SELECTORS } from './functions.ts';
import { measurementsOf, type Measurement } from './measurements.ts';
import { namesOfSchema, withStoredNames, type Names } from './names.ts';
import { InfluxQueryError } from './query-error.ts';
import type { QuerySession } from './session.ts';
import type { Expression, Select } from './syntax.ts';

/** The deepest nesting of subqueries. */
const MAX_DEPTH = 8;

/** A select with stored names, its result columns and its sources. */
export interface ResolvedSelect {
  readonly select: Select;
  readonly columns: readonly Column[];
  /** The tags that distinguish its series. */
  readonly groupTags: readonly string[];
  readonly sources: readonly (Measurement | ResolvedSelect)[];
  /** The fields and tags that it has as a subquery. */
  readonly names: Names;
}

/** Throws TaosError and InfluxQueryError. */
export async function resolveSelect(
  written: Select,
  session: QuerySession,
  depth = 0,
): Promise<ResolvedSelect> {
  if (depth > MAX_DEPTH) throw new InfluxQueryError(`more than ${MAX_DEPTH} nested subqueries`);
  const named = written.sources.filter((source) => source.kind !== 'query');
  const sources: (Measurement | ResolvedSelect)[] =
    named.length === 0 ? [] : [...(await measurementsOf(named, session))];
  for (const source of written.sources)
    if (source.kind === 'query')
      sources.push(await resolveSelect(groupedLike(source.select, written), session, depth + 1));
  const all = sources.map((one) => ('table' in one ? namesOfSchema(one.table.schema) : one.names));
  const names = {
    fields: new Map(all.flatMap(({ fields }) => [...fields])),
    tags: [...new Set(all.flatMap(({ tags }) => tags))].sort(),
  };
  const select = withStoredNames(written, names);
  const groupTags = groupTagsOf(select, names.tags, session.patterns);
  const columns = columnsOf(select, names, groupTags, session.patterns);
  const expressions = columns.map(({ expression }) => expression);
  checkColumns(expressions);
  if (select.window !== undefined && columns.length > 0 && arePointwise(expressions))
    throw new InfluxQueryError('GROUP BY requires at least one aggregate function');
  const fields = new Map(columns.map(({ name, expression }) => [name, kindOf(expression, names)]));
  return { select, columns, groupTags, sources, names: { fields, tags: groupTags } };
}

/** All measurements that a source reads. */
export function measurementsIn(source: Measurement | ResolvedSelect): Measurement[] {
  return 'table' in source ? [source] : source.sources.flatMap(measurementsIn);
}

/** A subquery is also grouped by the tags that the outer select names. */
function groupedLike(inner: Select, { tags }: Select): Select {
  if (inner.tags === '*' || tags === '*') return inner;
  return { ...inner, tags: [...inner.tags, ...tags.filter((tag) => typeof tag === 'string')] };
}

/** Enough of a column's kind to know whether a wildcard in `mean(*)` takes it. */
function kindOf(expression: Expression, names: Names): FieldKind {
  if (expression.kind === 'reference') return names.fields.get(expression.name) ?? 'string';
  if (expression.kind !== 'call') return 'float';
  const { name, args } = expression;
  const keepsKind = SELECTORS.has(name) || name === 'mode' || name === 'distinct';
  return keepsKind ? kindOf(args[0]!, names) : 'float';
}
