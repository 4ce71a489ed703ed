/**
 * Checks whether a grant on a view is safe for the restored view. The grant was given for the
 * view's present definition, but a backup may have an earlier one that shows more.
 */
import type { TableGrant, ViewDefinition } from '@tdnode/contracts';
import { movedView } from '@tdnode/mnode';
import type { OriginalGrants } from './original-grants.ts';
import type { RestoreRequest } from './restore-database.ts';

/**
 * A view without `sql security invoker` reads its tables with its owner's rights.
 * - `fits`: the grant is not on a restored view, or that view has `sql security invoker`, or it has
 *   not changed since the backup.
 * - `changed`: the restored view uses its owner's rights, and may have another select than the one
 *   that was granted.
 * - `unsafe`: the restored view uses its owner's rights, although the granted view has
 *   `sql security invoker`.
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
