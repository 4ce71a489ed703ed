/**
 * How a secret travels to somebody who has none yet, over a wire on which others may listen: who waits shows the public half
 * of a key that is made for this start only; the sender makes a key for this one letter, and both halves together (X25519,
 * HKDF-SHA256) seal it (ChaCha20-Poly1305). A listener learns nothing. Somebody who stands in the way and answers in the other's place
 * would: that is what fingerprints are for, which both logs show (docs/protocol/joining.md).
 */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';
import { ErrorCode, TaosError } from '@tdnode/common';

const CIPHER = 'chacha20-poly1305';
const TAG_BYTES = 16;
const KEY_BYTES = 32;
/** Each letter has a key of its own, so one nonce is enough. */
const NONCE = new Uint8Array(12);

/** A sealed secret. */
export interface SecretLetter {
  /** Public half of the sender's key, base64url. */
  readonly from: string;
  readonly sealed: Uint8Array;
}

/** Seals `secret` for the holder of `to`, a public half; `about` must be the same when it is opened. */
export function sealLetter(secret: string, to: string, about: string): SecretLetter {
  const { privateKey, publicKey } = generateKeyPairSync('x25519');
  const from = halfOf(publicKey);
  const key = commonKey(privateKey, to, { from, to });
  const cipher = createCipheriv(CIPHER, key, NONCE, { authTagLength: TAG_BYTES });
  cipher.setAAD(Buffer.from(about), { plaintextLength: Buffer.byteLength(secret) });
  const text = Buffer.concat([cipher.update(secret, 'utf8'), cipher.final()]);
  return { from, sealed: new Uint8Array(Buffer.concat([text, cipher.getAuthTag()])) };
}

/** The key of one who waits for a secret; it lives as long as the program. */
export class LetterBox {
  readonly #pair = generateKeyPairSync('x25519');
  /** The public half, base64url. */
  readonly address: string = halfOf(this.#pair.publicKey);

  /** The secret in a letter; throws TaosError where it is sealed for another key, or was changed. */
  open({ from, sealed }: SecretLetter, about: string): string {
    try {
      const key = commonKey(this.#pair.privateKey, from, { from, to: this.address });
      const decipher = createDecipheriv(CIPHER, key, NONCE, { authTagLength: TAG_BYTES });
      const text = sealed.subarray(0, -TAG_BYTES);
      decipher.setAAD(Buffer.from(about), { plaintextLength: text.length });
      decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
      return Buffer.concat([decipher.update(text), decipher.final()]).toString('utf8');
    } catch (cause) {
      throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
        detail: 'the received secret cannot be decrypted: it was encrypted for another key',
        cause,
      });
    }
  }
}

/** What a letter that brings a cluster's secret is good for: `about` at both ends. */
export function letterPurpose(clusterId: string, to: string): string {
  return `${clusterId} ${to.toLowerCase()}`;
}

/** What people compare, as ssh prints it. */
export function fingerprintOf(address: string): string {
  const hash = createHash('sha256').update(Buffer.from(address, 'base64url')).digest('base64');
  return `SHA256:${hash.replace(/=+$/, '')}`;
}

function halfOf(key: KeyObject): string {
  return key.export({ format: 'jwk' }).x!;
}

function commonKey(
  privateKey: KeyObject,
  half: string,
  ends: { readonly from: string; readonly to: string },
): Uint8Array {
  const jwk = { kty: 'OKP', crv: 'X25519', x: half };
  const publicKey = createPublicKey({ key: jwk, format: 'jwk' });
  const common = diffieHellman({ privateKey, publicKey });
  const purpose = `TDnode-1 secret ${ends.from} ${ends.to}`;
  return new Uint8Array(hkdfSync('sha256', common, new Uint8Array(0), purpose, KEY_BYTES));
}
