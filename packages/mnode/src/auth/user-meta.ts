/** A user as everybody may know him. Made once for each state of a user: it is asked for with every request. */
import type { UserMeta, UserState } from '@tdnode/contracts';
import { tokensId } from './tokens.ts';

const known = new WeakMap<UserState, UserMeta>();

/** See the head of this file. */
export function userMetaOf(user: UserState): UserMeta {
  let meta = known.get(user);
  if (meta === undefined) {
    const { name, privilege, salt, grants, tokens, dialect } = user;
    // Each new password has a new salt.
    const ofPassword = Buffer.from(salt).toString('hex');
    const passwordId = tokens === undefined ? ofPassword : `${ofPassword}-${tokensId(tokens)}`;
    meta = {
      name,
      privilege,
      passwordId,
      ...(grants === undefined ? {} : { grants }),
      ...(dialect === undefined ? {} : { dialect }),
    };
    known.set(user, meta);
  }
  return meta;
}
