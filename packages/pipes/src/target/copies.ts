/** The tables of the target that are copies of one sender's. */
import { ErrorCode, TABLE_NAME_MAX, TaosError, exactText, type TagValue } from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import type { SchemaState, TableAccess, WantedTable, TableReader } from '@tdnode/taosc';
import type { Conflict, Layout, Sender } from '../protocol/calls.ts';
import { withPipeTag } from './pipe-tag.ts';

/** The reason for a table that is yet to be created. */
export const MISSING = 'the target does not have it';

/** An existing copy of a table. */
export interface Copy {
  readonly meta: TableMeta;
  /** In the order of `meta.schema`. */
  readonly tags: readonly TagValue[];
}

/** Finds and grows copies during one request. Its methods take and return the sender's names. */
export class Copies {
  readonly database: TableReader;
  readonly sender: Sender;
  readonly tables: TableAccess;

  constructor(tables: TableAccess, database: TableReader, sender: Sender) {
    this.tables = tables.forPipe(sender.pipe, sender.id);
    this.database = database;
    this.sender = sender;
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
  async compare(layout: Layout): Promise<SchemaState> {
    return this.#nameConflict(layout) ?? this.tables.compareSchema(this.#wanted(layout));
  }

  /** Makes the supertable or normal table take rows of this layout. */
  async grow(layout: Layout, options: { readonly creates: boolean }): Promise<SchemaState> {
    return this.#nameConflict(layout) ?? this.tables.ensureSchema(this.#wanted(layout), options);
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

  #wanted(layout: Layout): WantedTable {
    const { name, isSupertable } = layout;
    return {
      name: isSupertable ? name : this.nameOf(name),
      isSupertable,
      shape: (existing) => withPipeTag(layout, this.sender.tag, existing),
    };
  }

  #nameConflict({ name, isSupertable }: Layout): SchemaState | undefined {
    if (isSupertable || this.fits(name)) return undefined;
    return { kind: 'conflict', meta: undefined, reason: this.#tooLong() };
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

/** Why the table of a layout cannot take rows. */
export function schemaConflict(
  { name }: Layout,
  state: Exclude<SchemaState, { kind: 'fits' }>,
): Conflict {
  if (state.kind === 'conflict') return { name, reason: state.reason };
  if (state.meta === undefined) return { name, reason: MISSING };
  return { name, reason: `the target lacks the effect of ${state.statements[0]}` };
}
