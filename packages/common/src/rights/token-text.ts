/**
 * The format of an API token: `tdn.<user>.<secret>`. It includes the user, so that it works for
 * clients that can send only one credential, and it is safe in headers and URLs. No password
 * may have this format.
 *
 * A token with rights of its own is `tdn.<user>.<token>.<secret>`, and logs in as `<user>/<token>`.
 * Rights are looked up by the name of the login, so no interface has to know of such limits.
 */
const FORM = /^tdn\.([a-z_][a-z0-9_]{0,22}(?:\.[a-z_][a-z0-9_]{0,30})?)\.[\w-]{32}$/;

/** No user name has it. */
const SEPARATOR = '/';

/** The name under which a user's limited token logs in. */
export function limitedLogin(user: string, token: string): string {
  return user + SEPARATOR + token;
}

/** Whether a name is the login of a limited token. */
export function isLimitedLogin(login: string): boolean {
  return login.includes(SEPARATOR);
}

/** The user behind a login, which is the login itself unless it is a limited token's. */
export function userOfLogin(login: string): string {
  const end = login.indexOf(SEPARATOR);
  return end < 0 ? login : login.slice(0, end);
}

/** Formats the token of a login. `secret` is 24 random bytes. */
export function tokenText(login: string, secret: Uint8Array): string {
  return `tdn.${login.replace(SEPARATOR, '.')}.${Buffer.from(secret).toString('base64url')}`;
}

/** Returns the login that a token names, unverified, or undefined if the string is not a token. */
export function tokenOwner(text: string): string | undefined {
  return FORM.exec(text)?.[1]!.replace('.', SEPARATOR);
}

/**
 * Returns the effective login. If the password is a token, its owner overrides the given user name.
 */
export function loginAs(user: string, password: string): { user: string; password: string } {
  return { user: tokenOwner(password) ?? user, password };
}
