import crypto from 'node:crypto';

const UUID_PARTS = /(.{8})(.{4})(.{4})(.{4})/u;
/** In PKCS #8, these bytes come before the 32 of an X25519 key (RFC 8410). */
const X25519_PREFIX = Buffer.from('302e020100300506032b656e04220420', 'hex');
const X25519_BYTES = 32;

/** Returns numbers in `[0, 1)` by SplitMix32. It imports nothing, since the simulation starts before any package loads. */
export function seededNumbers(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x9e3779b9) | 0;
    let mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97);
    return ((mixed ^ (mixed >>> 15)) >>> 0) / 2 ** 32;
  };
}

/** Makes the process's random numbers, bytes, ids and X25519 keys come from `next`. */
export function simulateRandomness(next: () => number): void {
  const fill = <View extends ArrayBufferView>(view: View): View => {
    const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
    for (let i = 0; i < bytes.length; i++) bytes[i] = next() * 256;
    return view;
  };
  const between = (from: number, to: number): number => from + Math.floor(next() * (to - from));
  const generateKeyPairSync = (
    type: string,
  ): Record<'privateKey' | 'publicKey', crypto.KeyObject> => {
    if (type !== 'x25519') throw new Error(`the simulation cannot generate ${type} keys`);
    const key = Buffer.concat([X25519_PREFIX, fill(Buffer.alloc(X25519_BYTES))]);
    const privateKey = crypto.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
    return { privateKey, publicKey: crypto.createPublicKey(privateKey) };
  };
  Math.random = next;
  Object.assign(crypto.webcrypto, { getRandomValues: fill });
  Object.assign(crypto, {
    generateKeyPairSync,
    randomBytes: (size: number) => fill(Buffer.alloc(size)),
    randomFillSync: fill,
    randomInt: (a: number, b?: number) => (b === undefined ? between(0, a) : between(a, b)),
    randomUUID: () => fill(Buffer.alloc(16)).toString('hex').replace(UUID_PARTS, '$1-$2-$3-$4-'),
  });
}
