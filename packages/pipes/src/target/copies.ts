/** The tables of the target that are copies of one sender's. */
import {
  ErrorCode,
  TABLE_NAME_MAX,
  TaosError,
  errorMessageOf,
  exactText,
  type TagValue,
} from '@tdnode/common';
import { encodeChanges, type Change, type Session, type TableMeta } from '@tdnode/contracts';
import { printTableName } from '@tdnode/sql';
import { isPermanent } from '@tdnode/taosc';
import type { LocalDatabase } from '../local/local-database.ts';
import type { Conflict, Layout, Sender } from '../protocol/calls.ts';
import { planSchema, withPipeTag, type SchemaPlan } from './schema-plan.ts';

/** The reason for a table that is yet to be created. */
export const MISSING = 'the target does not have it';

/** Other senders may be altering the same supertable. */
const ALTER_ATTEMPTS = 4;

/** An existing copy of a table. */
export interface Copy {
  readonly meta: TableMeta;
  /** In the order of `meta.schema`. */
  readonly tags: readonly TagValue[];
}

/** Finds and changes copies during one request. Its methods take and return the sender's names. */
export class Copies {
  readonly database: LocalDatabase;
  readonly sender: Sender;
  readonly session: Session;

  constructor(database: LocalDatabase, sender: Sender, user: string) {
    this.database = database;
    this.sender = sender;
    this.session = { user, db: database.name, timezone: 'UTC', dialect: 3 };
  }

  /** The name of a child table or normal table here. */
  nameOf(table: string): string {
    return this.sender.prefix + table;
  }

  /** Whether a table's name is short enough with the prefix. */
  fits(table: string): boolean {
    return Buffer.byteLength(this.nameOf(table)) <= TABLE_NAME_MAX;
  }

  /** Finds the supertable or normal table of a layout, and what it lacks. */
  async plan(
    layout: Layout,
  ): Promise<{ readonly meta?: TableMeta | undefined; readonly plan: SchemaPlan }> {
    const { name: db, environment } = this.database;
    if (!layout.isSupertable && !this.fits(layout.name)) return { plan: this.#tooLong() };
    const name = layout.isSupertable ? layout.name : this.nameOf(layout.name);
    const [meta] = await environment.mnode.tables(db, [name]);
    const wanted = withPipeTag(layout, this.sender.tag, meta);
    return { meta, plan: planSchema(printTableName({ db, name }), wanted, meta) };
  }

  /** Returns the supertable or normal table once it can take rows of this layout, or why it cannot. */
  async grow(
    layout: Layout,
    { creates }: { readonly creates: boolean },
  ): Promise<TableMeta | string> {
    const { mnode } = this.database.environment;
    let failure = 'its schema keeps changing at the target';
    for (let attempt = 0; ; attempt++) {
      const { meta, plan } = await this.plan(layout);
      if (typeof plan === 'string') return plan;
      if (plan.length === 0) return meta!;
      if (meta === undefined && !creates) return MISSING;
      if (attempt === ALTER_ATTEMPTS) return failure;
      try {
        for (const statement of plan) await mnode.execute(statement, this.session);
      } catch (error) {
        failure = refusalOf(error);
      }
    }
  }

  /** Returns the copies that exist, and the names that cannot be this sender's tables of `schema`. */
  async find(
    schema: TableMeta,
    names: readonly string[],
  ): Promise<{ readonly found: Map<string, Copy>; readonly conflicts: Conflict[] }> {
    const found = new Map<string, Copy>();
    const conflicts = names
      .filter((name) => !this.fits(name))
      .map((name) => ({ name, reason: this.#tooLong() }));
    const ownNames = names.filter((name) => this.fits(name)).map((name) => this.nameOf(name));
    const sentName = (own: string): string => own.slice(this.sender.prefix.length);
    for await (const group of this.database.groups(ownNames)) {
      const { layout, tables, schemaUid } = group;
      if (layout.isSupertable && ownNames.includes(layout.name))
        conflicts.push({
          name: sentName(layout.name),
          reason: `the target's ${layout.name} is a supertable`,
        });
      const tags = await this.database.tags(group);
      for (const meta of tables) {
        if (meta.kind === 'child' && !tags.has(meta.name))
          throw new TaosError(ErrorCode.APP_NOT_READY, undefined, {
            detail: `table ${meta.name} is being created or dropped`,
          });
        const copy = { meta, tags: tags.get(meta.name) ?? [] };
        const reason =
          schemaUid === schema.uid
            ? this.#otherOwner(copy)
            : `the target's ${meta.name} is not a child table of ${schema.name}`;
        if (reason === undefined) found.set(sentName(meta.name), copy);
        else conflicts.push({ name: sentName(meta.name), reason });
      }
    }
    return { found, conflicts };
  }

  /** Writes changes to the vgroups of their tables, marked as copies. */
  async change(changes: readonly (readonly [TableMeta, Change])[]): Promise<void> {
    const mark: Change = { kind: 'copy', copiedFrom: this.sender.id };
    for (const vgId of new Set(changes.map(([meta]) => meta.vgId))) {
      const own = changes.flatMap(([meta, change]) => (meta.vgId === vgId ? [change] : []));
      await this.database.environment.vnodes.write(vgId, 'change', encodeChanges([mark, ...own]));
    }
  }

  #otherOwner({ meta, tags }: Copy): string | undefined {
    const { tag } = this.sender;
    const value = tags[meta.schema.tags.findIndex(({ name }) => name === tag?.name)];
    if (!(value instanceof Uint8Array) || exactText(value) === tag!.value) return undefined;
    return `the target's ${meta.name} has ${tag!.name} '${exactText(value)}', not '${tag!.value}'`;
  }

  #tooLong(): string {
    return `with the prefix ${this.sender.prefix}, its name is longer than ${TABLE_NAME_MAX} bytes`;
  }
}

/** Describes an error that the request itself causes. Any other error is thrown again. */
export function refusalOf(error: unknown): string {
  if (!(error instanceof TaosError) || !isPermanent(error)) throw error;
  const detail = error.detail === undefined ? '' : `: ${errorMessageOf(error)}`;
  return `the target refuses it: ${error.message}${detail}`;
}
