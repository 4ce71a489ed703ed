/**
 * The keys of SCRAM-SHA-256 (RFC 5802 and 7677), with which PostgreSQL's clients log in. A verifier
 * is a salt followed by a StoredKey and a ServerKey for each spelling of the password.
 */
import { createHash, createHmac, pbkdf2, randomBytes, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';
import type { ScramProof } from '@tdnode/contracts';

/** PostgreSQL's default. Stored verifiers depend on it. */
export const ITERATIONS = 4096;
export const SALT_BYTES = 16;
const KEY_BYTES = 32;
const PAIR_BYTES = 2 * KEY_BYTES;

/** Tables C.1.2 and B.1 of RFC 3454. */
const SPACES = /[\u00a0\u1680\u2000-\u200b\u202f\u205f\u3000]/gu;
const IGNORED = /[\u00ad\u1806\u200c\u2060\ufeff]|\u034f|\u200d|[\u180b-\u180d]|[\ufe00-\ufe0f]/gu;

/**
 * A client hashes the password as SASLprep (RFC 4013) normalizes it, or unchanged if it finds a
 * prohibited character. Clients disagree about which those are, so both spellings are accepted.
 */
function spellingsOf(password: string): string[] {
  const prepared = password.replaceAll(SPACES, ' ').replaceAll(IGNORED, '').normalize('NFKC');
  return prepared === password || prepared === '' ? [password] : [password, prepared];
}

/** Computes the verifier of a password. */
export async function verifierOf(
  password: string,
  salt: Uint8Array = randomBytes(SALT_BYTES),
): Promise<Uint8Array> {
  const parts = [salt];
  for (const spelling of spellingsOf(password)) {
    const salted = await promisify(pbkdf2)(spelling, salt, ITERATIONS, KEY_BYTES, 'sha256');
    parts.push(sha256(hmac(salted, 'Client Key')), hmac(salted, 'Server Key'));
  }
  return new Uint8Array(Buffer.concat(parts));
}

/** Whether the bytes have the length of a verifier. */
export function isVerifier({ length }: Uint8Array): boolean {
  return length === SALT_BYTES + PAIR_BYTES || length === SALT_BYTES + 2 * PAIR_BYTES;
}

/** Returns the server's signature if the client's proof is correct. */
export function signatureFor(
  verifier: Uint8Array,
  { authMessage, proof }: ScramProof,
): Uint8Array | undefined {
  for (let at = SALT_BYTES; at < verifier.length; at += PAIR_BYTES) {
    const storedKey = verifier.subarray(at, at + KEY_BYTES);
    const clientKey = hmac(storedKey, authMessage).map((byte, i) => byte ^ proof[i]!);
    if (timingSafeEqual(sha256(clientKey), storedKey))
      return hmac(verifier.subarray(at + KEY_BYTES, at + PAIR_BYTES), authMessage);
  }
  return undefined;
}

/** HMAC-SHA-256. */
export function hmac(key: Uint8Array, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest();
}

function sha256(bytes: Uint8Array): Buffer {
  return createHash('sha256').update(bytes).digest();
}
