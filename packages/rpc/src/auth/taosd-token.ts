/**
 * The `Taosd` token: base64 of single DES (ECB, no padding) over a 24-byte user name and a 24-byte
 * password, both zero-padded. A longer password takes as many blocks as it needs. The key is public,
 * so the token is as sensitive as the password.
 * Node.js has no single DES, but triple DES with three equal keys is equivalent.
 */
import { createCipheriv, createDecipheriv } from 'node:crypto';

const FIELD_BYTES = 24;
const BLOCK_BYTES = 8;
const desKey = Buffer.from([64, 182, 122, 48, 86, 115, 253, 68]);
const tripleKey = Buffer.concat([desKey, desKey, desKey]);

/** Returns a user's token, as `/rest/login` does. */
export function encodeToken(user: string, password: string): string {
  const blocks = Math.floor(Buffer.byteLength(password) / BLOCK_BYTES) + 1;
  const plain = Buffer.alloc(FIELD_BYTES + Math.max(FIELD_BYTES, blocks * BLOCK_BYTES));
  plain.write(user, 0, FIELD_BYTES - 1);
  plain.write(password, FIELD_BYTES);
  const cipher = createCipheriv('des-ede3', tripleKey, null).setAutoPadding(false);
  return Buffer.concat([cipher.update(plain), cipher.final()]).toString('base64');
}

/** Returns the user and password in a token, or undefined if it is malformed. */
export function decodeToken(token: string): { user: string; password: string } | undefined {
  const sealed = Buffer.from(token, 'base64');
  if (sealed.length < 2 * FIELD_BYTES || sealed.length % BLOCK_BYTES !== 0) return undefined;
  const decipher = createDecipheriv('des-ede3', tripleKey, null).setAutoPadding(false);
  const plain = Buffer.concat([decipher.update(sealed), decipher.final()]);
  const user = readCString(plain.subarray(0, FIELD_BYTES));
  const password = readCString(plain.subarray(FIELD_BYTES));
  return user === '' || password === '' ? undefined : { user, password };
}

/** Decodes a NUL-terminated string. */
function readCString(bytes: Buffer): string {
  const end = bytes.indexOf(0);
  return bytes.toString('utf8', 0, end < 0 ? bytes.length : end);
}
