/**
 * Tokens are revocable credentials that are shown only once. Their 24 random bytes cannot be
 * guessed, so they are stored as a plain SHA-256, which is cheap to check.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { TokenState, UserState } from '@tdnode/contracts';

/** Returns the hash that is stored in place of a token. */
export function hashToken(text: string): Uint8Array {
  return new Uint8Array(createHash('sha256').update(text).digest());
}

/** Returns the token with this text, if it and its user are enabled, and it has not expired at `nowMs`. */
export function validToken(
  user: UserState | undefined,
  text: string,
  nowMs: number,
): TokenState | undefined {
  if (user?.isDisabled === true) return undefined;
  const hash = hashToken(text);
  const found = user?.tokens?.find((token) => timingSafeEqual(token.hash, hash));
  const isValid = found?.isEnabled === true && (found.expires === 0 || found.expires > nowMs);
  return isValid ? found : undefined;
}

/** Returns a fingerprint that changes whenever the tokens change and reveals nothing about them. */
export function tokensId(tokens: readonly TokenState[]): string {
  const digest = createHash('sha256');
  for (const { hash, isEnabled, expires } of tokens)
    digest.update(hash).update(`${isEnabled} ${expires}`);
  return digest.digest('hex').slice(0, 16);
}
