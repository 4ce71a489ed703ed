/** The model of one database, at a plant or at the centre. A copy has the `id` of its original. */
import { MS_PER_DAY } from '@tdnode/common';
import type { ServerClient } from '@tdnode/testkit';

/** A value that depends on how far the pipe had got. The next quiet point reads it. */
export const UNKNOWN = 'unknown';
export type Value = number | string | null;
/** Values by the id of their field. An absent one is NULL. */
export type Cells = Map<number, Value>;

/** Rows are at this many recent seconds, called slots, and as many old ones, which are negative. */
export const SLOTS = 16;
export const [SHORT_KEEP, LONG_KEEP] = [30, 3650];
const TODAY = Math.floor(Date.now() / MS_PER_DAY);

export function timeOf(slot: number): number {
  return (TODAY - (slot < 0 ? 2 * SHORT_KEEP : 1)) * MS_PER_DAY + slot * 1000;
}

export interface Named {
  id: number;
  name: string;
  /** Who gave a copy a name of its own: a user of the centre, or the pipe, to set it aside. */
  namedBy?: 'user' | 'pipe';
}

export const FIELD_KINDS = ['column', 'tag'] as const;

export interface Field extends Named {
  readonly kind: (typeof FIELD_KINDS)[number];
  readonly isText: boolean;
  /** How often it was widened. */
  width: number;
  /** The plant has dropped it and added it again. */
  isReused?: boolean;
}

export const MAX_WIDTH = 2;

export function typeOf({ isText, width }: Field): string {
  return isText ? `binary(${8 + 4 * width})` : ['smallint', 'int', 'bigint'][width]!;
}

/** A supertable, or the columns of a normal table. */
export interface Schema extends Named {
  readonly isSupertable: boolean;
  fields: Field[];
  isDropped?: boolean;
}

export interface Table extends Named {
  schema: Schema;
  tags: Cells;
  rows: Map<number, Cells>;
  /** The slots whose rows may not have arrived. */
  readonly optional: Set<number>;
  /** No `undrop` brings it back. */
  isPurged?: boolean;
  isDropped?: boolean;
}

export function newTable(id: number, name: string, schema: Schema): Table {
  return { id, name, schema, tags: new Map(), rows: new Map(), optional: new Set() };
}

export const columnsOf = ({ fields }: Schema): Field[] =>
  fields.filter(({ kind }) => kind === 'column');
export const tagsOf = ({ fields }: Schema): Field[] => fields.filter(({ kind }) => kind === 'tag');
export const namesOf = (all: readonly Named[]): string[] => all.map(({ name }) => name);
export const literal = (value: Value = null): string =>
  typeof value === 'string' ? `'${value}'` : String(value);

/** The one of `all` that is the copy, or the original, of an object. */
export function twinOf<T extends Named>(all: readonly T[], { id }: Named): T | undefined {
  return all.find((one) => one.id === id);
}

export interface SiteOptions {
  readonly server: ServerClient;
  readonly db: string;
  readonly update: number;
  readonly keep: number;
  /** Gets each statement of `run`. */
  readonly log: string[];
}

export type Result = Record<string, number | string | null>[];

export class Site {
  readonly options: SiteOptions;
  readonly db: string;
  /** Both include what was dropped and may come back. */
  schemas: Schema[] = [];
  tables: Table[] = [];

  constructor(options: SiteOptions) {
    this.options = options;
    this.db = options.db;
  }

  get liveTables(): Table[] {
    return this.tables.filter(({ isDropped }) => !isDropped);
  }

  get liveSchemas(): Schema[] {
    return this.schemas.filter((schema) =>
      schema.isSupertable ? !schema.isDropped : this.tablesOf(schema).length > 0,
    );
  }

  get supertables(): Schema[] {
    return this.liveSchemas.filter(({ isSupertable }) => isSupertable);
  }

  tablesOf(schema: Schema): Table[] {
    return this.liveTables.filter((table) => table.schema === schema);
  }

  nameOf(schema: Schema): string {
    return schema.isSupertable ? schema.name : this.tablesOf(schema)[0]!.name;
  }

  keeps(slot: number): boolean {
    return slot >= 0 || this.options.keep === LONG_KEEP;
  }

  forget(table: Table): void {
    this.tables = this.tables.filter((other) => other !== table);
  }

  async createDatabase(): Promise<void> {
    const { db, keep, update } = this.options;
    await this.run(`create database ${db} keep ${keep} update ${update} cache 1 blocks 3`);
  }

  run(text: string): Promise<Result> {
    this.options.log.push(`${this.db}> ${text}`);
    return this.query(text);
  }

  async query(text: string): Promise<Result> {
    const url = `/rest/sql/${this.db}?dialect=3`;
    const { head, data, desc } = await this.options.server.sql(text, url);
    if (data === undefined) throw new Error(`${this.db}> ${text}: ${desc}`);
    return data.map((row) => Object.fromEntries(row.map((value, i) => [head![i], value])));
  }
}
