/** Bounds on the names and passwords that clients send before they are authenticated. */
import { ErrorCode, PASSWORD_BYTES_MAX, TaosError } from '@tdnode/common';

/** Longer than any user name. */
const MAX_NAME_LENGTH = 64;

/** Refuses a login that cannot be valid, before it is hashed, cached or sent to the mnode. */
export function requireLoginLength(user: string, password: string): void {
  if (user.length <= MAX_NAME_LENGTH && password.length <= PASSWORD_BYTES_MAX) return;
  const [what, max] =
    user.length > MAX_NAME_LENGTH ? ['name', MAX_NAME_LENGTH] : ['password', PASSWORD_BYTES_MAX];
  throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
    detail: `the ${what} of user ${quotedUser(user)} has more than ${max} characters`,
  });
}

/** A client's user name for a log line or an error: quoted, and cut if it is too long to be valid. */
export function quotedUser(user: string): string {
  return JSON.stringify(
    user.length > MAX_NAME_LENGTH ? `${user.slice(0, MAX_NAME_LENGTH)}…` : user,
  );
}
