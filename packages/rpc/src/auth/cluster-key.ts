import { hkdfSync, scryptSync } from 'node:crypto';

/** Costs 16 MiB and about 40 ms. */
const COST = { N: 16_384, r: 8, p: 1 } as const;
/**
 * Constant, because all dnodes must derive the same key from the secret before they can
 * communicate.
 */
const SALT = 'tdnode cluster secret 1';
const KEY_BYTES = 32;

/** The keys of one cluster. */
export interface ClusterKeys {
  /** Signs calls on serverPort. */
  readonly rpc: Uint8Array;
  /** Signs the handshake of replication connections on serverPort + 10. */
  readonly transport: Uint8Array;
}

/**
 * Derives the keys from the cluster secret. The secret may be a human-chosen password, so scrypt
 * makes guessing expensive; call this once per start. HKDF then gives each protocol its own key, so
 * that a proof for one is not valid for the other.
 */
export function deriveClusterKeys(secret: string): ClusterKeys {
  const root = scryptSync(secret, SALT, KEY_BYTES, COST);
  const key = (purpose: string): Uint8Array =>
    new Uint8Array(hkdfSync('sha256', root, SALT, purpose, KEY_BYTES));
  return { rpc: key('rpc'), transport: key('transport') };
}
