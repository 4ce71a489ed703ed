/** The conditions of grants. Only their text is stored, and it is bound against the current tags. */
import { isDeepStrictEqual } from 'node:util';
import { TaosError, invalidOperation, userOfLogin, type Schema } from '@tdnode/common';
import type { Condition, TableGrant } from '@tdnode/contracts';
import { planGrantCondition } from '@tdnode/query';
import {
  mapParts,
  parseExpressionText,
  printExpression,
  someExpression,
  type Expression,
} from '@tdnode/sql';
import type { DbState, SchemaState } from '../sdb/db-state.ts';

const bound = new WeakMap<TableGrant, { schema: Schema; result: Condition | TaosError }>();

/**
 * Binds a grant's condition to the supertable's tags. Returns an error instead if the condition
 * does not fit them, as after a restore of the supertable from before one of the tags was added.
 */
export function conditionOfGrant(
  grant: TableGrant,
  holder: string,
  db: DbState,
  { uid, name, schema }: SchemaState,
): Condition | TaosError {
  const known = bound.get(grant);
  if (known?.schema === schema) return known.result;
  const table = { uid, db: db.name, name, kind: 'stable', vgId: 0, schema } as const;
  const { precision } = db.options;
  let result: Condition | TaosError;
  try {
    const settings = { user: userOfLogin(holder), precision };
    result = planGrantCondition(parseCondition(grant), table, settings);
    if (!isDeepStrictEqual(tagIdsOf(grant, schema), grant.tagIds))
      result = invalidOperation(
        'invalid condition of a grant',
        'its tags are no longer the same ones: grant it again',
      );
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    result = error;
  }
  bound.set(grant, { schema, result });
  return result;
}

/** The syntax tree of a grant's condition, which must not be empty. */
export function parseCondition({ condition }: Pick<TableGrant, 'condition'>): Expression {
  // The text is printed from a tree, and dialect 2 leaves the backslashes of its patterns as they are.
  return parseExpressionText(condition, { dialect: 2 });
}

/** The ids of the tags that a condition names, in the order of its text. */
export function tagIdsOf(grant: Pick<TableGrant, 'condition'>, { tags }: Schema): number[] {
  if (grant.condition === '') return [];
  const ids: number[] = [];
  someExpression(parseCondition(grant), (part) => {
    const tag = tags.find(({ name }) => part.kind === 'column' && part.name === name);
    if (tag !== undefined) ids.push(tag.colId);
    return false;
  });
  return ids;
}

/** Whether a grant's condition means this tag of the schema. */
export function usesTag(grant: TableGrant, { tags }: Schema, name: string): boolean {
  const tag = tags.filter((one) => one.name === name);
  return tagIdsOf(grant, { version: 0, columns: [], tags: tag }).some((id) =>
    grant.tagIds.includes(id),
  );
}

/** The grant with a new name for a tag in its condition. */
export function withTagRenamed(grant: TableGrant, name: string, newName: string): TableGrant {
  const rename = (part: Expression): Expression =>
    part.kind === 'column' && part.name === name
      ? { ...part, name: newName }
      : mapParts(part, rename);
  return { ...grant, condition: printExpression(rename(parseCondition(grant))) };
}
