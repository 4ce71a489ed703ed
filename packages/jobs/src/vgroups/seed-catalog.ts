/** The schemas and tables with which a new vgroup begins. */
import { Level, encodeChanges, type Change } from '@tdnode/contracts';
import {
  keptColumnChanges,
  levelInForce,
  schemaChange,
  stateOf,
  type Context,
  type DbState,
  type SchemaDefinition,
} from '@tdnode/mnode';

/** A table that a seed keeps. */
export interface SeedTable {
  readonly uid: number;
  readonly name: string;
  readonly schema: SchemaDefinition;
}

/** What a new vgroup holds. The schemas must be read from the catalog in this event loop iteration. */
export interface SeedContent {
  /** Undefined if the database is new too. */
  readonly db: DbState | undefined;
  /** May include some that have none of the tables. */
  readonly supertables: Iterable<SchemaDefinition>;
  readonly tables: readonly SeedTable[];
}

/**
 * Returns the changes that define the schemas, each with its dropped columns that can be brought
 * back. Both are of one version, because a vnode discards the values of a column that is in neither.
 */
export function seedSchemas(context: Context, { db, supertables, tables }: SeedContent): Change[] {
  const normals = tables.flatMap(({ name, schema }) =>
    schema.isStable ? [] : { ...schema, name },
  );
  const schemas = [...supertables, ...normals];
  const definitions = schemas.map(schemaChange);
  if (db === undefined || levelInForce(stateOf(context)) < Level.undo) return definitions;
  // The vnode may still list a column whose drop has since been purged.
  const resets = schemas.map(({ uid }): Change => ({ kind: 'keepColumns', uid, columns: [] }));
  return [...definitions, ...resets, ...keptColumnChanges(db)];
}

/** Returns `SeedEnd.catalog`. */
export function seedCatalog(context: Context, content: SeedContent): Uint8Array {
  const changes = seedSchemas(context, content);
  const bySchema = new Map<number, { uid: number; name: string; tags: [] }[]>();
  for (const { uid, name, schema } of content.tables) {
    if (!bySchema.has(schema.uid)) bySchema.set(schema.uid, []);
    bySchema.get(schema.uid)!.push({ uid, name, tags: [] });
  }
  for (const [schemaUid, tables] of bySchema)
    changes.push({ kind: 'createTables', schemaUid, tables });
  return encodeChanges(changes);
}
