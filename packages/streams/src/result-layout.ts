/**
 * Alters the result table of a continuous query to fit its source, and maps each result and tag to
 * its column.
 */
import { ErrorCode, TaosError, invalidOperation, typeName, type Column } from '@tdnode/common';
import type { MnodeService, StreamDefinition, TableMeta } from '@tdnode/contracts';
import type { StreamPartitions, StreamPlan } from '@tdnode/query';
import { holdsType, printTableName } from '@tdnode/sql';
import type { TableAccess } from '@tdnode/coordinator';
import {
  columnActions,
  hasResultNames,
  linkTags,
  matchColumns,
  tagActions,
  type TagLink,
} from './result-schema.ts';

/** How the results of one plan map to the result table. */
export interface ResultLayout {
  readonly meta: TableMeta;
  /** One per result, the timestamp first: its column's name, and its own type, which may be narrower. */
  readonly columns: readonly Pick<Column, 'name' | 'type'>[];
  /** Undefined if all results go to one table. */
  readonly partitions: StreamPartitions | undefined;
  readonly links: readonly TagLink[];
  /** The position of each link's tag among the tags that the query returns. */
  readonly tagPositions: readonly number[];
  /** Describes a schema change that the table cannot follow. The query continues without it. */
  readonly problem: string | undefined;
}

/** Returns the result table's metadata. Throws 866 if it has been dropped. */
export async function resultMeta(
  { db, table, uid }: StreamDefinition,
  mnode: MnodeService,
): Promise<TableMeta> {
  const [meta] = await mnode.tables(db, [table]);
  if (meta?.uid === uid) return meta;
  throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
    detail: `there is no table ${db}.${table}`,
  });
}

/**
 * The layout of a rollup's state supertable, which the mnode fits to the source. Its one tag is the
 * source table's uid.
 */
export function stateLayout(meta: TableMeta, plan: StreamPlan): ResultLayout {
  const { columns: stored, tags } = meta.schema;
  const columns = plan.columns.map(({ type }, at) => ({ name: stored[at]!.name, type }));
  const links = tags.map((tag) => ({ source: tag, result: tag }));
  return {
    meta,
    columns,
    partitions: plan.partitions,
    links,
    tagPositions: [0],
    problem: undefined,
  };
}

/**
 * Alters the result table to fit the plan and returns the layout. `known` is the previous layout's
 * links. Throws 512 if a result has no column that holds its type.
 */
export async function fitResultTable(
  definition: StreamDefinition,
  { columns: results, tags = [], partitions, hasStar, hasInnerStar }: StreamPlan,
  known: readonly TagLink[] | undefined,
  { mnode, tables }: { readonly mnode: MnodeService; readonly tables: TableAccess },
): Promise<ResultLayout> {
  const before = await resultMeta(definition, mnode);
  const own = before.schema.columns;
  if (hasInnerStar && results.length > own.length && !hasResultNames(results, own))
    throw invalidOperation(
      'invalid column name',
      `* has gained a column, so the results no longer match the named columns of ${printTableName(before)}: create the query again without *`,
    );
  const actions = [
    ...tagActions(tags, before.schema.tags, known),
    ...columnActions(results, before.schema.columns, hasStar),
  ];
  // `isForResults` exempts these changes from the result table's `schema_lock`, because results
  // that no longer fit the table would be lost. The lock on the source is what keeps writers from
  // changing the schema.
  const problem = await tables.alter(before.name, actions, { isForResults: true });
  const meta = actions.length === 0 ? before : await resultMeta(definition, mnode);
  const columns = matchColumns(results, meta.schema.columns, hasStar).map((column, at) => {
    const { name, type } = results[at]!;
    if (column !== undefined && holdsType(column.type, type)) return { name: column.name, type };
    throw invalidOperation(
      'invalid column name',
      problem ?? `table ${meta.db}.${meta.name} has no column ${name} of type ${typeName(type)}`,
    );
  });
  const links = linkTags(tags, meta.schema.tags, linkTags(tags, before.schema.tags, known));
  const tagPositions = links.map(({ source }) => tags.indexOf(source));
  return { meta, columns, partitions, links, tagPositions, problem };
}
