/** An object's oid is a hash of its kind and name, so all dnodes agree on it without storing it. */
import { createHash } from 'node:crypto';

/** Clients take lower oids for PostgreSQL's own objects, and some read oids as signed 32-bit integers. */
const FIRST_OID = 16_384;
const OID_COUNT = 2 ** 31 - FIRST_OID;

/** The oids that are the same in every PostgreSQL, and that clients therefore write as numbers. */
const FIXED_OIDS: ReadonlyMap<string, number> = new Map([
  ['role\0root', 10],
  ['schema\0pg_catalog', 11],
  ['relation\0pg_catalog\0pg_class', 1259],
]);

/** The oid of an object. Listed relations get theirs from `RelationOids`. */
export function oidOf(
  kind: 'function' | 'relation' | 'role' | 'schema',
  ...names: readonly string[]
): number {
  const key = [kind, ...names].join('\0');
  const fixed = FIXED_OIDS.get(key);
  if (fixed !== undefined) return fixed;
  return FIRST_OID + (createHash('sha256').update(key).digest().readUIntBE(0, 6) % OID_COUNT);
}

/** Numbers the relations of one listing. Among tens of thousands, two are likely to have the same hash. */
export class RelationOids {
  readonly #taken = new Set<number>();

  take(db: string, name: string): number {
    let oid = oidOf('relation', db, name);
    for (let attempt = 1; this.#taken.has(oid); attempt++)
      oid = oidOf('relation', db, name, String(attempt));
    this.#taken.add(oid);
    return oid;
  }
}
