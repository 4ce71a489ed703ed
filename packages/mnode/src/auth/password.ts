/**
 * Password hashing: scrypt with a 16-byte salt, a 32-byte hash, N = 2^15, r = 8 and p = 1 (about 70
 * ms and 32 MiB). The C allocator returns a freed block of 32 MiB to the OS, whereas it would
 * retain the 16 MiB that N = 2^14 needs.
 */
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { PASSWORD_BYTES_MAX, tokenOwner } from '@tdnode/common';
import { HashQueue, type HashTicket } from './hash-queue.ts';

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
}

/**
 * Formats a hash as `create user` accepts it in place of a password. No password may have
 * this format.
 */
export function writeHash({ salt, hash }: PasswordHash): string {
  return `$scrypt$${Buffer.from(salt).toString('base64')}$${Buffer.from(hash).toString('base64')}`;
}

/** Parses the output of `writeHash`. Returns undefined for any other string. */
export function readHash(text: string): PasswordHash | undefined {
  const [, salt = '', hash = ''] = /^\$scrypt\$([^$]+)\$([^$]+)$/.exec(text) ?? [];
  const read = { salt: Buffer.from(salt, 'base64'), hash: Buffer.from(hash, 'base64') };
  const isValid = read.salt.length === SALT_BYTES && read.hash.length === HASH_BYTES;
  return isValid ? { salt: new Uint8Array(read.salt), hash: new Uint8Array(read.hash) } : undefined;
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
  return { salt, hash: await derive(password, salt, TOP_PRIORITY) };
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
