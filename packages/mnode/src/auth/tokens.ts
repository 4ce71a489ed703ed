/**
 * Tokens are revocable credentials that are shown only once. Their 24 random bytes cannot be
 * guessed, so they are stored as a plain SHA-256, which is cheap to check.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { TokenState } from '@tdnode/contracts';

/** Returns the hash that is stored in place of a token. */
export function hashToken(text: string): Uint8Array {
  return new Uint8Array(createHash('sha256').update(text).digest());
}

/** Returns whether `text` matches a token that is enabled and not expired at `nowMs`. */
export function isValidToken(tokens: readonly TokenState[], text: string, nowMs: number): boolean {
  const hash = hashToken(text);
  const found = tokens.find((token) => timingSafeEqual(token.hash, hash));
  return found?.isEnabled === true && (found.expires === 0 || found.expires > nowMs);
}

/** Returns a fingerprint that changes whenever the tokens change and reveals nothing about them. */
export function tokensId(tokens: readonly TokenState[]): string {
  const digest = createHash('sha256');
  for (const { hash, isEnabled, expires } of tokens)
    digest.update(hash).update(`${isEnabled} ${expires}`);
  return digest.digest('hex').slice(0, 16);
}
