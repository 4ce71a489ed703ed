/**
 * The format of an API token: `tdn.<user>.<secret>`. It includes the user, so that it works for
 * clients that can send only one credential, and it is safe in headers and URLs. No password
 * may have this format.
 */
const FORM = /^tdn\.([a-z_][a-z0-9_]{0,22})\.[\w-]{32}$/;

/** Formats a token. `secret` is 24 random bytes. */
export function tokenText(user: string, secret: Uint8Array): string {
  return `tdn.${user}.${Buffer.from(secret).toString('base64url')}`;
}

/** Returns the user that a token names, unverified, or undefined if the string is not a token. */
export function tokenOwner(text: string): string | undefined {
  return FORM.exec(text)?.[1];
}

/**
 * Returns the effective login. If the password is a token, its owner overrides the given user name.
 */
export function loginAs(user: string, password: string): { user: string; password: string } {
  return { user: tokenOwner(password) ?? user, password };
}
