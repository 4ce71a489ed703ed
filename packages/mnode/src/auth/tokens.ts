/**
 * Tokens: logins that are shown once and can be taken back. 24 random bytes cannot be guessed, so a plain SHA-256 keeps them, and
 * to check one costs nothing.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { TokenState } from '@tdnode/contracts';

/** What is kept of a token's text. */
export function hashToken(text: string): Uint8Array {
  return new Uint8Array(createHash('sha256').update(text).digest());
}

/** Whether one of these tokens has this text and counts at `nowMs`. */
export function isValidToken(tokens: readonly TokenState[], text: string, nowMs: number): boolean {
  const hash = hashToken(text);
  const found = tokens.find((token) => timingSafeEqual(token.hash, hash));
  return found?.isEnabled === true && (found.expires === 0 || found.expires > nowMs);
}

/** Another text after every change of these tokens; says nothing about them. */
export function tokensId(tokens: readonly TokenState[]): string {
  const digest = createHash('sha256');
  for (const { hash, isEnabled, expires } of tokens)
    digest.update(hash).update(`${isEnabled} ${expires}`);
  return digest.digest('hex').slice(0, 16);
}
