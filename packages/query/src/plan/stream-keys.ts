/** Finds the partition of a table that no select can read any more, from the tags that it had. */
import { TaosError, type TagValue } from '@tdnode/common';
import { conjunctsOf, hasColumn, type Expression, type FromTable } from '@tdnode/sql';
import { plainSite } from '../bind/context.ts';
import { bindConjuncts, bindExpression } from '../bind/expression.ts';
import { bindTable } from '../bind/from.ts';
import { bindContext } from '../bind/query.ts';
import { DIALECTS } from '../dialect/dialects.ts';
import { usesOnlyTags } from '../dialect/shared.ts';
import { filterOfTable } from '../operators/tag-filter.ts';
import { FragmentColumns } from '../physical/fragment-columns.ts';
import { scanFilterOf } from '../physical/scan-filter.ts';
import { valueOfTable } from '../scalar/evaluate.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import type { BoundPartitions } from './stream-partitions.ts';

/** A child table as it was. */
export interface FormerTable {
  readonly name: string | undefined;
  readonly tag: (colId: number) => TagValue;
}

/** The keys and the `subtable` of a table's partition. It is `excluded` if `where` leaves it out. */
export type KeysOf = (table: FormerTable) => readonly TagValue[] | 'excluded' | 'unknown';

/** Binds the keys of a continuous query and its conditions on tags, once a loss needs them. */
export function planKeys(...query: Parameters<typeof bindKeys>): KeysOf {
  let keysOf: KeysOf | undefined;
  return (table) => {
    try {
      keysOf ??= bindKeys(...query);
      return keysOf(table);
    } catch (error) {
      // A table whose keys fail to evaluate has made the query's select fail too. Its drop must end
      // that failure, so the error is not thrown here.
      if (error instanceof TaosError) return 'unknown';
      throw error;
    }
  };
}

function bindKeys(
  source: FromTable,
  where: Expression | undefined,
  partitions: BoundPartitions | undefined,
  environment: PlanEnvironment,
): KeysOf {
  const { node, scope } = bindTable(source, environment);
  const context = bindContext(environment, DIALECTS);
  const site = plainSite(context, scope, 'illegal column name');
  const columns = new FragmentColumns(node.sources, context.exprs);
  const tests = conjunctsOf(where).filter((one) => usesOnlyTags(one, scope));
  const bound = tests.flatMap((one) =>
    bindConjuncts(context.dialect.condition(one, scope), site, 'where'),
  );
  const { condition } = scanFilterOf(bound, undefined, columns, true);
  const keys = partitions?.hasValueKeys === false ? partitions.identity : undefined;
  const programs = keys?.map((key) => columns.program(bindExpression(key, site)));
  const needsName = hasColumn([...tests, ...(keys ?? [])], 'tbname');
  return ({ name, tag }) => {
    if (name === undefined && needsName) return 'unknown';
    const table = { uid: 0, tid: 0, name: name ?? '', tag };
    if (filterOfTable(condition, table) === false) return 'excluded';
    return programs?.map((program) => valueOfTable(program, table)) ?? 'unknown';
  };
}
