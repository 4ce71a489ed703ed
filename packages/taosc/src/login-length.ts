/** Bounds on the names and passwords that clients send before they are authenticated. */
import { ErrorCode, TaosError } from '@tdnode/common';

/** Longer than any user name (23), password (15) or token (60), and short enough for a call to the mnode in any encoding. */
const MAX_LOGIN_LENGTH = 64;

/** Refuses a login that cannot be valid, before it is hashed, cached or sent to the mnode. */
export function requireLoginLength(user: string, password: string): void {
  if (user.length <= MAX_LOGIN_LENGTH && password.length <= MAX_LOGIN_LENGTH) return;
  const what = user.length > MAX_LOGIN_LENGTH ? 'name' : 'password';
  throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
    detail: `the ${what} of user ${quotedUser(user)} has more than ${MAX_LOGIN_LENGTH} characters`,
  });
}

/** A client's user name for a log line or an error: quoted, and cut if it is too long to be valid. */
export function quotedUser(user: string): string {
  return JSON.stringify(
    user.length > MAX_LOGIN_LENGTH ? `${user.slice(0, MAX_LOGIN_LENGTH)}…` : user,
  );
}
