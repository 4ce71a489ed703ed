/** Whether rows that were read under grants on tables may still be delivered. */
import { isDeepStrictEqual } from 'node:util';
import type { Condition, DbMeta, TableMeta, VnodeService } from '@tdnode/contracts';

/**
 * Whether the user's grants on a table, as it is looked up `now`, still cover all the child tables
 * that they covered `before`.
 */
export function permitsAsMuch(before: TableMeta, now: TableMeta | undefined): boolean {
  if (now?.uid !== before.uid) return false;
  if (now.permitted === undefined) return true;
  if (before.permitted === undefined) return false;
  const alternatives = alternativesOf(now.permitted);
  return alternativesOf(before.permitted).every((one) =>
    alternatives.some((other) => isDeepStrictEqual(one, other)),
  );
}

function alternativesOf(condition: Condition): readonly Condition[] {
  return condition.kind === 'or' ? condition.parts.flatMap(alternativesOf) : [condition];
}

/**
 * Whether a tag change after `afterMs` may have moved a child table out of the supertable's
 * `permitted` condition.
 */
export async function hasLostChildTable(
  { kind, uid: schemaUid, permitted: condition }: TableMeta,
  { vgroups }: Pick<DbMeta, 'vgroups'>,
  afterMs: number,
  vnodes: Pick<VnodeService, 'hasLeftCondition'>,
): Promise<boolean> {
  if (kind !== 'stable' || condition === undefined) return false;
  const asked = vgroups.map(({ vgId }) =>
    vnodes.hasLeftCondition({ vgId, schemaUid, condition, afterMs }),
  );
  return (await Promise.all(asked)).includes(true);
}
