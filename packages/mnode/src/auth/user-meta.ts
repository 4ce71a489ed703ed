/** Cached per immutable `UserState`, because every request needs it. */
import type { UserMeta, UserState } from '@tdnode/contracts';
import { tokensId } from './tokens.ts';

const cache = new WeakMap<UserState, UserMeta>();

/** Returns the non-secret view of a user. */
export function userMetaOf(user: UserState): UserMeta {
  let meta = cache.get(user);
  if (meta === undefined) {
    const { name, privilege, salt, grants, tokens, dialect, missingHistory } = user;
    // Each new password has a new salt, so the salt identifies the password without revealing it.
    const saltHex = Buffer.from(salt).toString('hex');
    const passwordId = tokens === undefined ? saltHex : `${saltHex}-${tokensId(tokens)}`;
    meta = {
      name,
      privilege,
      passwordId,
      ...(grants === undefined ? {} : { grants }),
      ...(dialect === undefined ? {} : { dialect }),
      ...(missingHistory === undefined ? {} : { missingHistory }),
    };
    cache.set(user, meta);
  }
  return meta;
}
