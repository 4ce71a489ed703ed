/**
 * A dropped database keeps its grants for `undrop`. Whatever removes a user's grants removes these
 * too, or the undrop would bring back a revoked right.
 */
import { ALL_DATABASES, withoutRights } from '@tdnode/common';
import type { Dropped, RecordOf, SdbRecord } from '@tdnode/contracts';
import { decodeBatch, encodeBatch } from './batch.ts';
import type { SdbState } from './state.ts';

type Revocation = RecordOf<'revokeDropped'>;

/** The dropped databases that the revocation names, and that keep a grant for its user. */
export function databasesAffectedBy(state: SdbState, { user, revoked }: Revocation): Dropped[] {
  return [...state.dropped.values()].filter(
    ({ name, records }) =>
      (revoked.db === ALL_DATABASES || revoked.db === name) &&
      decodeBatch(records).some((record) => record.kind === 'setGrants' && record.user === user),
  );
}

/** Applies the record of this name. */
export function revokeDropped(state: SdbState, revocation: Revocation): void {
  for (const entry of databasesAffectedBy(state, revocation)) {
    const records = decodeBatch(entry.records).flatMap((record): SdbRecord[] => {
      if (record.kind !== 'setGrants' || record.user !== revocation.user) return [record];
      const grants = withoutRights(record.grants!, revocation.revoked);
      return grants.length === 0 ? [] : [{ ...record, grants }];
    });
    state.dropped.set(entry.id, { ...entry, records: encodeBatch(records) });
  }
}
