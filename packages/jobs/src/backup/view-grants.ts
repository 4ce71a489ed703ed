/** A grant on a view was given for its present definition, and a backup may have an earlier one that shows more. */
import type { TableGrant, ViewDefinition } from '@tdnode/contracts';
import { movedView } from '@tdnode/mnode';
import type { OriginalGrants } from './original-grants.ts';
import type { RestoreRequest } from './restore-database.ts';

/**
 * - `fits`: the grant is on no restored view, or that lends no rights, or has not changed.
 * - `changed`: the restored view lends its owner's rights, and may have had another select.
 * - `unsafe`: it lends them, although the grant is meant for `sql security invoker`.
 */
export type ViewFit = 'fits' | 'changed' | 'unsafe';

/** How a grant on the original would suit the restored view. */
export function viewFitOf(
  grant: TableGrant,
  originals: OriginalGrants,
  { point: { db }, isWhole }: RestoreRequest,
): ViewFit {
  const object = originals.objectOf(grant);
  const restored = isWhole && typeof object === 'string' ? db.views.get(object) : undefined;
  if (restored === undefined || restored.isInvoker === true) return 'fits';
  const latest = originals.latestView(restored.name);
  if (latest?.isInvoker === true) return 'unsafe';
  return latest !== undefined && isSame(movedView(latest, grant.db, db.name), restored)
    ? 'fits'
    : 'changed';
}

function isSame(one: ViewDefinition, other: ViewDefinition): boolean {
  return one.sql === other.sql && one.user === other.user;
}
