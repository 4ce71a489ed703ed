/**
 * `grant` and `revoke`. A user without grants has the privilege set by `create user` or
 * `alter user … privilege` in all databases. The first grant replaces that privilege, so the user
 * keeps only what was granted; later grants add to it.
 */
import {
  ALL_DATABASES,
  GRANTS_MAX,
  invalidOperation,
  mayAccess,
  withoutRights,
  type Grant,
} from '@tdnode/common';
import type { AdminResult, SdbRecord, Session, UserState } from '@tdnode/contracts';
import type { GrantRights, RevokeRights } from '@tdnode/sql';
import { commit, noRights, requireSuperRight, requireUser, type Context } from '../context.ts';
import { dbByName, done } from './databases.ts';
import { revokeInDropped } from './revoke-dropped.ts';
import { isInternal } from './users.ts';

export async function grantRights(
  context: Context,
  statement: GrantRights,
  session: Session,
): Promise<AdminResult> {
  const { db, rights } = statement;
  const user = userToChange(context, statement, session);
  if (db !== ALL_DATABASES) dbByName(context, db);
  const before = user.grants ?? [];
  const had = before.find((grant) => grant.db === db) ?? noneIn(db);
  const grant = {
    db,
    read: had.read || rights.includes('read'),
    write: had.write || rights.includes('write'),
  };
  return setGrants(context, user, [...before.filter((other) => other.db !== db), grant]);
}

export async function revokeRights(
  context: Context,
  statement: RevokeRights,
  session: Session,
): Promise<AdminResult> {
  const { db, rights } = statement;
  const user = userToChange(context, statement, session);
  const before = user.grants ?? [
    { db: ALL_DATABASES, read: true, write: user.privilege === 'writable' },
  ];
  const revoked = { db, read: rights.includes('read'), write: rights.includes('write') };
  const kept = withoutRights(before, revoked);
  const left = rights.find((right) => mayAccess({ ...user, grants: kept }, { db, right }));
  if (left !== undefined)
    throw invalidOperation(
      'the privilege applies to all databases',
      `${user.name} may ${left} *.*: revoke ${left} on *.* from ${user.name}, then grant access per database`,
    );
  return setGrants(context, user, kept, revokeInDropped(context, user.name, revoked));
}

function noneIn(db: string): Grant {
  return { db, read: false, write: false };
}

function userToChange(
  context: Context,
  { user: name }: Pick<GrantRights, 'user'>,
  session: Session,
): UserState {
  requireSuperRight(context, session);
  const user = requireUser(context, name);
  if (user.privilege === 'super' || isInternal(name)) throw noRights(session);
  return user;
}

async function setGrants(
  context: Context,
  { name: user }: UserState,
  grants: readonly Grant[],
  more: readonly SdbRecord[] = [],
): Promise<AdminResult> {
  if (grants.length > GRANTS_MAX)
    throw invalidOperation('too many grants', `${user} has ${GRANTS_MAX}: grant *.* instead`);
  await commit(context, [{ kind: 'setGrants', user, grants }, ...more]);
  return done;
}
