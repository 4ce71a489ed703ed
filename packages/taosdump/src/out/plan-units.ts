/**
 * Assigns tables to files. The plan depends only on the manifest and the lists of child tables, so
 * a resumed dump computes the same one.
 */
import { createHash } from 'node:crypto';
import type { DatabaseDef, DumpScope, TableSchemaDef } from '../format/manifest.ts';

/** Maximum bytes of a file or folder name, leaving space for extensions. */
const FILE_NAME_BYTES_MAX = 200;
const KEPT_CHARACTERS = 40;

/**
 * Encodes an SQL name as a file name. Dots and characters that are special in some file system are
 * percent-encoded, so no name can escape the dump folder. A name that is too long becomes a prefix
 * plus a hash.
 */
export function fileName(name: string): string {
  const encoded = name.replaceAll(/[%./\\:*?"<>|]/g, (character) => {
    return `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  });
  if (Buffer.byteLength(encoded) <= FILE_NAME_BYTES_MAX) return encoded;
  const hash = createHash('sha256').update(name).digest('hex').slice(0, 32);
  return `${[...name]
    .slice(0, KEPT_CHARACTERS)
    .join('')
    .replaceAll(/[^\w-]/g, '_')}%${hash}`;
}

/** One file to be written. */
export interface Unit {
  /** Relative to the dump folder. */
  readonly file: string;
  readonly database: DatabaseDef;
  readonly schema: TableSchemaDef;
  readonly tables: readonly string[];
}

const DIGITS = 6;
/**
 * The default number of files per supertable: enough to share among workers. More are used beyond
 * `MAX_TABLES_PER_FILE`.
 */
const FILES = 16;
const MAX_TABLES_PER_FILE = 1000;

/** Returns the path of a supertable's tags file. */
export function tagsFile(db: string, supertable: string): string {
  return `${fileName(db)}/stable/${fileName(supertable)}/tags.parquet`;
}

/** Plans the files for a supertable's child tables, or the single file of a normal table. */
export function planUnits(
  database: DatabaseDef,
  schema: TableSchemaDef,
  { children, scope }: { readonly children: readonly string[]; readonly scope: DumpScope },
): readonly Unit[] {
  const { format } = scope;
  if (schema.kind === 'normal') {
    const file = `${fileName(database.name)}/normal/${fileName(schema.name)}.${format}`;
    return [{ file, database, schema, tables: [schema.name] }];
  }
  const suggested = Math.min(MAX_TABLES_PER_FILE, Math.max(1, Math.ceil(children.length / FILES)));
  const tablesPerFile = scope.tablesPerFile === 0 ? suggested : scope.tablesPerFile;
  const units: Unit[] = [];
  for (let from = 0; from < children.length; from += tablesPerFile) {
    const number = String(units.length + 1).padStart(DIGITS, '0');
    units.push({
      file: `${fileName(database.name)}/stable/${fileName(schema.name)}/${number}.${format}`,
      database,
      schema,
      tables: children.slice(from, from + tablesPerFile),
    });
  }
  return units;
}
