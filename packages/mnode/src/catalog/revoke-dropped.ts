import { ALL_DATABASES, type Grant } from '@tdnode/common';
import { Level, type SdbRecord } from '@tdnode/contracts';
import { stateOf, type Context } from '../context.ts';
import { databasesAffectedBy } from '../sdb/dropped-grants.ts';
import { levelInForce } from '../sdb/state.ts';

const EVERYTHING: Grant = { db: ALL_DATABASES, read: true, write: true, insert: true };

/**
 * Returns the records that extend a revoke to dropped databases. A cluster that is still being
 * upgraded cannot log them. The revoke must not wait for that, so a warning is logged instead.
 */
export function revokeInDropped(context: Context, user: string, revoked = EVERYTHING): SdbRecord[] {
  const record = { kind: 'revokeDropped', user, revoked } as const;
  const names = databasesAffectedBy(stateOf(context), record).map(({ name }) => name);
  if (names.length === 0) return [];
  if (levelInForce(stateOf(context)) >= Level.revokeDropped) return [record];
  context.logger.warn(
    'MND',
    `below feature level ${Level.revokeDropped}, user ${user} keeps the grants on the dropped databases ${names.join(', ')}; revoke them after an undrop`,
  );
  return [];
}
