/** Cached per immutable `UserState`, because every request needs it. */
import { createHash } from 'node:crypto';
import { grantedRights, rightsOf, type Grant, type Right } from '@tdnode/common';
import type { UserMeta, UserState } from '@tdnode/contracts';
import { tokensId } from './tokens.ts';

/** No password is ever verified under this id, so it ends all cached logins and open sessions. */
const DISABLED_ID = 'disabled';

const cache = new WeakMap<UserState, UserMeta>();

/** Returns the non-secret view of a user. */
export function userMetaOf(user: UserState): UserMeta {
  let meta = cache.get(user);
  if (meta === undefined) {
    const { name, privilege, salt, grants, tableGrants, tokens, dialect, missingHistory } = user;
    // Each new password has a new salt, so the salt identifies the password without revealing it.
    const saltHex = Buffer.from(salt).toString('hex');
    const enabledId = tokens === undefined ? saltHex : `${saltHex}-${tokensId(tokens)}`;
    const passwordId = user.isDisabled === true ? DISABLED_ID : enabledId;
    meta = {
      name,
      privilege,
      passwordId,
      ...(grants === undefined ? {} : { grants }),
      ...(tableGrants && { tableGrants: byDatabase(tableGrants), rightsId: rightsIdOf(user) }),
      ...(dialect === undefined ? {} : { dialect }),
      ...(missingHistory === undefined ? {} : { missingHistory }),
    };
    cache.set(user, meta);
  }
  return meta;
}

/** One grant per database, with the rights that any of its tables has. */
function byDatabase(grants: readonly Grant[]): Grant[] {
  const rights = new Map<string, Right[]>();
  for (const grant of grants)
    rights.set(grant.db, [...new Set([...(rights.get(grant.db) ?? []), ...rightsOf(grant)])]);
  return Array.from(rights, ([db, all]) => ({ db, ...grantedRights(all) }));
}

function rightsIdOf({ created, grants, tableGrants }: UserState): string {
  return createHash('sha256')
    .update(JSON.stringify([created, grants, tableGrants]))
    .digest('hex');
}
