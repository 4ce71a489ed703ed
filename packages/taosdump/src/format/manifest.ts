/**
 * The metadata of a dump folder. `manifest.json` has the requested scope and the schemas.
 * `progress.jsonl` has one line per completed file, with the row count and checksum of each table
 * in it. An interrupted dump resumes from these two.
 */
import * as fs from 'node:fs';
import path from 'node:path';
import type { Precision, SqlDialect } from '@tdnode/common';
import type { StoredStatement } from '@tdnode/contracts';
import type { ColumnDef } from '@tdnode/parquet';
import type { StoredKind } from '@tdnode/sql';
import { DumpError } from '../dump-error.ts';

/** The format version; see docs/internals/formats/dump.md. */
export const DUMP_VERSION = 1;

const MANIFEST = 'manifest.json';
const PROGRESS = 'progress.jsonl';

/** The schema of a supertable, or of a normal table, which has no tags. */
export interface TableSchemaDef {
  /** The supertable's own retention in days; undefined if it uses the database's. */
  readonly keep?: number;
  readonly name: string;
  readonly kind: 'stable' | 'normal';
  readonly columns: readonly ColumnDef[];
  readonly tags: readonly ColumnDef[];
}

/** A database of a dump. */
export interface DatabaseDef {
  readonly name: string;
  readonly precision: Precision;
  /** Options of `create database`, as `show databases` reports them. */
  readonly options: readonly (readonly [string, string | number])[];
  readonly tables: readonly TableSchemaDef[];
  /** Absent if no table has one. */
  readonly comments?: readonly (readonly [table: string, comment: string])[];
  readonly ttls?: readonly (readonly [table: string, days: string])[];
  /** The supertables that have `schema_lock 1`. */
  readonly schema_locks?: readonly (readonly [table: string, value: string])[];
}

/** What the user asked to dump. A dump can be resumed only with the same scope. */
export interface DumpScope {
  /** undefined: all. */
  readonly databases: readonly string[] | undefined;
  /** Supertables, child tables and normal tables; undefined means all. */
  readonly tables: readonly string[] | undefined;
  /** As given with -S and -E. */
  readonly from: string | undefined;
  readonly to: string | undefined;
  readonly schemaOnly: boolean;
  readonly withoutProperties: boolean;
  /** 0 chooses a value from the number of tables. */
  readonly tablesPerFile: number;
  readonly format: 'parquet' | 'csv';
  /** The URL of the REST API that was read, if any. */
  readonly rest?: string;
}

/** The content of `manifest.json`. */
export interface Manifest {
  readonly version: number;
  readonly server: string;
  /** ISO 8601. */
  readonly begun: string;
  readonly ended: string | undefined;
  readonly scope: DumpScope;
  readonly databases: readonly DatabaseDef[];
  /** The tables and values of the source that the dump cannot hold, as messages. Absent if there are none. */
  readonly omissions?: readonly string[];
  /** Absent until the dump is complete, and in dumps up to release 0.2.0. */
  readonly statements?: readonly StatementDef[];
  /** What those releases wrote instead. */
  readonly streams?: readonly StreamDef[];
  /** Lines of `progress.jsonl`; undefined until the dump is complete, and in dumps of release 0.1.0. */
  readonly files?: number;
}

/** A row of `show statements`. The optional parts are unknown for a `StreamDef`, and in a dump of a 0.2.0 server. */
export interface StatementDef
  extends
    Pick<StoredStatement, 'sql' | 'sessionDb' | 'dialect'>,
    Partial<Pick<StoredStatement, 'user' | 'timezone' | 'created'>> {
  readonly kind: StoredKind;
  readonly name: string;
  readonly db: string;
  readonly ownerMayRun?: boolean;
  /** The client id of a source. */
  readonly client?: string;
  /** Only for an alert rule. Sources and pipes are always restored paused. */
  readonly isPaused?: boolean;
}

/** A continuous query in a dump up to release 0.2.0. */
export interface StreamDef {
  /** If `create stream` created it: its name, and its options as SQL. */
  readonly name?: string;
  readonly options?: string;
  /** The destination table's database, which also resolves unqualified names in `sql`. */
  readonly db: string;
  /** The destination table as a qualified SQL name, `db.table`. */
  readonly table: string;
  /** The select. */
  readonly sql: string;
  /** The dialect of `sql`. Default: 2. */
  readonly dialect?: SqlDialect;
}

/** One table in a file. */
export interface TableRecord {
  readonly name: string;
  readonly rows: number;
  /** See TableDigest. */
  readonly crc: string;
}

/** A line of `progress.jsonl`. */
export interface FileRecord {
  /** Relative to the dump folder. */
  readonly file: string;
  readonly db: string;
  /** The name of the supertable or normal table. */
  readonly schema: string;
  readonly kind: 'rows' | 'tags';
  readonly bytes: number;
  readonly tables: readonly TableRecord[];
}

/** Reads and writes the metadata files of a dump folder. */
export class DumpFolder {
  readonly path: string;

  constructor(folder: string) {
    this.path = folder;
  }

  /** Returns the full path of a file in the dump, creating its parent folder. */
  filePath(file: string): string {
    const fullPath = path.join(this.path, file);
    fs.mkdirSync(path.dirname(fullPath), { recursive: true });
    return fullPath;
  }

  /** Returns undefined if the folder holds no dump. */
  readManifest(): Manifest | undefined {
    const file = path.join(this.path, MANIFEST);
    if (!fs.existsSync(file)) return undefined;
    const manifest = parse(fs.readFileSync(file, 'utf8'), file) as Manifest;
    if (manifest.version === DUMP_VERSION) return manifest;
    throw new DumpError(
      `${file} has format version ${manifest.version}, this program reads version ${DUMP_VERSION}`,
    );
  }

  writeManifest(manifest: Manifest): void {
    replace(this.filePath(MANIFEST), `${JSON.stringify(manifest, undefined, 1)}\n`);
  }

  /** Returns the completed files in order of completion, ignoring a torn last line. */
  readProgress(): readonly FileRecord[] {
    const file = path.join(this.path, PROGRESS);
    if (!fs.existsSync(file)) return [];
    const lines = fs.readFileSync(file, 'utf8').split('\n');
    lines.pop();
    return lines.map((line, i) => parse(line, `${file}:${i + 1}`) as FileRecord);
  }

  /**
   * Removes a torn last line, so that the next append starts on a line boundary. The other lines
   * are written again, because one whose sync has failed is readable but not on the disk.
   */
  repairProgress(): void {
    const file = path.join(this.path, PROGRESS);
    if (!fs.existsSync(file)) return;
    const bytes = fs.readFileSync(file);
    replace(file, bytes.subarray(0, bytes.lastIndexOf('\n') + 1));
  }

  /** Durably records that a file is complete. */
  addProgress(record: FileRecord): void {
    const line = `${JSON.stringify(record)}\n`;
    fs.appendFileSync(path.join(this.path, PROGRESS), line, { flush: true });
  }
}

function replace(file: string, content: string | Uint8Array): void {
  fs.writeFileSync(`${file}.part`, content, { flush: true });
  fs.renameSync(`${file}.part`, file);
}

function parse(text: string, place: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new DumpError(`${place} is damaged: ${(error as Error).message}`);
  }
}
