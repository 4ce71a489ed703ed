/**
 * Password hashing: scrypt with a 16-byte salt, a 32-byte hash, N = 2^15, r = 8 and p = 1 (about 70
 * ms and 32 MiB). The C allocator returns a freed block of 32 MiB to the OS, whereas it would
 * retain the 16 MiB that N = 2^14 needs.
 */
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { PASSWORD_BYTES_MAX, tokenOwner } from '@tdnode/common';
import { HashQueue, type HashTicket } from './hash-queue.ts';
import { isVerifier, verifierOf } from './scram.ts';

const SALT_BYTES = 16;
const HASH_BYTES = 32;
const COST = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 ** 2 };
/** Concurrent hashes. More would starve the thread pool, which also serves file I/O and DNS. */
const RUNNING_MAX = 2;
/**
 * Queue limit (about five seconds of work), which bounds the memory that password guessing can
 * take.
 */
const WAITING_MAX = 128;

export interface PasswordHash {
  readonly salt: Uint8Array;
  readonly hash: Uint8Array;
  /** The same password for SCRAM. */
  readonly verifier?: Uint8Array | undefined;
}

/**
 * Formats a hash as `create user` accepts it in place of a password. No password may have
 * this format. The hashes in dumps of release 0.2.0 have no verifier.
 */
export function writeHash({ salt, hash, verifier }: PasswordHash): string {
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
  return `$scrypt$${base64(salt)}$${base64(hash)}${verifier ? `:${base64(verifier)}` : ''}`;
}

/** Parses the output of `writeHash`, without its verifier if that is cut. Returns undefined for any other string. */
export function readHash(text: string): PasswordHash | undefined {
  const parts = /^\$scrypt\$([^$]+)\$([^$:]+)(?::([^$]*))?$/.exec(text);
  const part = (i: number): Uint8Array => new Uint8Array(Buffer.from(parts?.[i] ?? '', 'base64'));
  const [salt, hash, verifier] = [part(1), part(2), part(3)];
  if (salt.length !== SALT_BYTES || hash.length !== HASH_BYTES) return undefined;
  return isVerifier(verifier) ? { salt, hash, verifier } : { salt, hash };
}

/** Returns why a text cannot be a new password, or undefined if it can. */
export function passwordProblem(password: string): string | undefined {
  const bytes = Buffer.byteLength(password);
  if (bytes === 0 || bytes > PASSWORD_BYTES_MAX)
    return `a password has 1 to ${PASSWORD_BYTES_MAX} bytes, this one has ${bytes}`;
  if (tokenOwner(password) !== undefined) return 'a password cannot have the format of a token';
  return readHash(password) && 'a password cannot have the format of a hash';
}

/** Process-wide, like the thread pool. */
const hashQueue = new HashQueue(RUNNING_MAX, WAITING_MAX);
/** Statements of authenticated users take priority over all logins. */
const TOP_PRIORITY: HashTicket = { costs: () => [-1], isAbandoned: () => false, onStart: () => {} };

/** Salts and hashes a new password. */
export async function hashPassword(password: string): Promise<PasswordHash> {
  const salt = randomBytes(SALT_BYTES);
  const hash = await derive(password, salt, TOP_PRIORITY);
  return { salt, hash, verifier: await verifierOf(password) };
}

/**
 * Returns whether `password` matches the hash; an empty hash matches nothing. Throws RPC_TOO_SLOW
 * if the hash queue is full or the ticket is abandoned.
 */
export async function verifyPassword(
  password: string,
  { salt, hash }: PasswordHash,
  ticket: HashTicket,
): Promise<boolean> {
  if (hash.length !== HASH_BYTES) return false;
  return timingSafeEqual(await derive(password, salt, ticket), hash);
}

function derive(password: string, salt: Uint8Array, ticket: HashTicket): Promise<Uint8Array> {
  return hashQueue.run(
    ticket,
    () =>
      new Promise((resolve, reject) => {
        scrypt(password, salt, HASH_BYTES, COST, (error, key) =>
          error === null ? resolve(key) : reject(error),
        );
      }),
  );
}
