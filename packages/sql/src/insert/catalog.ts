/**
 * The insert parser's view of the catalog. Tables are looked up by the bytes of their names, with
 * no string or object per table. Tables and databases are identified by dense ordinals that the
 * catalog assigns.
 */
import type { Precision, Schema, TagValue } from '@tdnode/common';
import type { InsertName } from './name-token.ts';

/** A schema, shared between the child tables of a supertable. Immutable: a change replaces it. */
export interface TableSchema {
  /** A small dense id, different for each version of the schema. */
  readonly ordinal: number;
  /** The supertable's uid for child tables, otherwise the table's own. */
  readonly schemaUid: number;
  readonly schema: Schema;
  /** The database's timestamp precision. */
  readonly precision: Precision;
  /**
   * The database's rule for rows with equal timestamps: keep the first (0), keep the last (1), or
   * merge them (2).
   */
  readonly update: number;
  /** Ordinal of the database. */
  readonly database: number;
}

/** Synchronous name lookups. A name that is not cached yet gives -1. */
export interface InsertCatalog {
  /**
   * Changes whenever an earlier lookup may have become stale, because its table or schema was
   * replaced.
   */
  readonly generation: number;
  /** The ordinal of a database, or -1 if it is not cached. */
  findDatabase(name: InsertName): number;
  /** The ordinal of a table or supertable, or -1 if it is not cached. */
  findTable(database: number, name: InsertName): number;
  databaseName(database: number): string;
  isSupertable(table: number): boolean;
  uid(table: number): number;
  vgId(table: number): number;
  schema(table: number): TableSchema;
}

/**
 * The metadata that the caller must fetch or create before it parses the statement again. Names are
 * in catalog form.
 */
export interface InsertNeeds {
  readonly databases: readonly string[];
  readonly tables: readonly { readonly db: string; readonly name: string }[];
  /** Child tables to create unless they exist. */
  readonly children: readonly ChildTable[];
  /** Child tables to create unless one has their tags. */
  readonly series?: readonly ChildTable[];
}

/** A child table to create. */
export interface ChildTable {
  readonly db: string;
  readonly supertable: string;
  readonly name: string;
  /** The supertable's schema at the time the tags were converted. */
  readonly supertableSchema: TableSchema;
  /** One value per tag of the supertable, in schema order. */
  readonly tags: readonly TagValue[];
}
