/** The copy of a supertable or normal table, and how its columns and tags follow the sender's. */
import { isDeepStrictEqual } from 'node:util';
import {
  NO_SOURCE_ID,
  forgottenRenameText,
  type CopiedField,
  type Copy,
  type CopyMatches,
  type TableMeta,
} from '@tdnode/contracts';
import { planSchemaGrowth, printName } from '@tdnode/sql';
import type { SchemaState, WantedTable } from '@tdnode/coordinator';
import type { Conflict, Layout } from '../protocol/calls.ts';
import { conflictOf, copyOf, isTooLong, withoutCopy, type Copies } from './copies.ts';
import { withMeasuredHistory } from './field-history.ts';
import {
  announcements,
  knownAfter,
  planRenames,
  withOwnNames,
  withoutRefused,
  type Fields,
  type Rename,
} from './fields.ts';
import { withPipeTag } from './pipe-tag.ts';

const ROLES = ['column', 'tag'] as const;
type Role = (typeof ROLES)[number];

type Unfit = Exclude<SchemaState, { kind: 'fits' }>;
type Grown = Extract<SchemaState, { kind: 'fits' }> & { readonly copy: Copy };

/** It describes the target as it was when it was matched. */
export class SchemaCopy {
  /** The sender's layout under the target's names. */
  readonly own: Layout;
  readonly #copies: Copies;
  readonly #layout: Layout;
  readonly #matches: CopyMatches;
  readonly #known: Copy | undefined;

  constructor(copies: Copies, layout: Layout, matches: CopyMatches) {
    this.#copies = copies;
    this.#layout = layout;
    this.#matches = matches;
    this.#known = 'copy' in matches.schema ? matches.schema.copy : undefined;
    this.own = {
      name: matches.meta?.name ?? copies.givenName(layout),
      isSupertable: layout.isSupertable,
      columns: withOwnNames(this.fields('column')),
      tags: withOwnNames(this.fields('tag')),
    };
  }

  fields(role: Role): Fields {
    const { schema, meta } = this.#matches;
    const known = this.#known?.[`${role}s`] ?? [];
    return {
      sent: this.#layout[`${role}s`],
      own: meta?.schema[`${role}s`] ?? [],
      // The ids of an earlier table's columns mean nothing in this one.
      known:
        schema.kind === 'copy' ? known : known.map((one) => ({ ...one, sourceId: NO_SOURCE_ID })),
    };
  }

  /** For a restored source, whose tables have new uids but the same column ids. */
  forgottenRename(): Conflict | undefined {
    if (this.#matches.schema.kind !== 'unbound') return undefined;
    for (const role of ROLES)
      for (const { colId, name } of this.#layout[`${role}s`]) {
        const known = this.#known?.[`${role}s`]?.find(({ sourceId }) => sourceId === colId);
        if (known === undefined || known.isDropped || known.sourceName === name) continue;
        return conflictOf(
          this.#layout,
          'stopped',
          forgottenRenameText(`its ${role} ${name}`, known.sourceName),
        );
      }
    return undefined;
  }

  get hasRenames(): boolean {
    return ROLES.some((role) => this.#renames(role, []).length > 0);
  }

  /** Copies the renames of columns and tags. */
  async rename(): Promise<Conflict | undefined> {
    const { tables, owned } = this.#copies;
    const others = await tables.copies.otherCopies({ ...owned, uid: this.#known!.uid });
    const actions = ROLES.flatMap((role) =>
      this.#renames(
        role,
        others.flatMap((other) => other[`${role}s`] ?? []),
      ).map(({ from, to }) => `rename ${role} ${printName(from)} to ${printName(to)}`),
    );
    const refusal = await tables.alter(this.own.name, actions);
    return refusal === undefined
      ? undefined
      : conflictOf(this.#layout, 'misnamed', `the target ${refusal}`);
  }

  /** Says what the table lacks, and changes nothing. */
  async compare(): Promise<SchemaState> {
    return this.#evidentState() ?? this.#copies.tables.compareSchema(this.#wanted());
  }

  /**
   * Makes the table take the layout's rows, and records it as a copy. `isCurrent` says that the layout
   * has the source's present names, and that the copy has followed them.
   */
  async grow(options: {
    readonly creates: boolean;
    readonly isCurrent: boolean;
    /** Changes the record before it is stored. */
    readonly adjust: (copy: Copy) => Copy;
  }): Promise<Grown | Unfit> {
    const copies = this.#copies;
    const state = this.#evidentState() ?? (await this.#ensureSchema(options));
    if (state.kind !== 'fits') return state;
    const matched = this.#recordOf(state.meta, options.isCurrent);
    const copy = options.adjust(
      await withMeasuredHistory(copies, state.meta, this.#known, matched),
    );
    const isRecorded = this.#matches.schema.kind === 'copy' && isDeepStrictEqual(copy, this.#known);
    if (!isRecorded) await copies.record([copy]);
    return { ...state, copy };
  }

  /** Why a table in this state cannot take rows. */
  conflictOf(state: Unfit): Conflict {
    const layout = this.#layout;
    if (state.kind === 'conflict') return conflictOf(layout, 'stopped', state.reason);
    if (state.meta === undefined) return withoutCopy(layout);
    return conflictOf(layout, 'stopped', `the target lacks the effect of ${state.statements[0]}`);
  }

  /**
   * Adding a column and recording it are two steps. After an interruption between them, the next call
   * would take the column for the target's own, whose values the source's NULLs must not erase. So the
   * record announces new columns and tags first.
   */
  async #ensureSchema(options: { readonly creates: boolean }): Promise<SchemaState> {
    const copies = this.#copies;
    const announced = await this.#announce();
    const state = await copies.tables.ensureSchema(this.#wanted(), options);
    if (state.kind !== 'fits' && announced !== undefined)
      await this.#withdraw(announced, state.meta);
    return state;
  }

  /** Returns the new record, if an existing table lacks something that is not announced yet. */
  async #announce(): Promise<Copy | undefined> {
    const { meta } = this.#matches;
    if (meta === undefined) return undefined;
    const columns = announcements(this.fields('column'));
    const tags = announcements(this.fields('tag'));
    if (columns.length + tags.length === 0) return undefined;
    const copy = this.#recordBeforeGrowth(meta);
    const announced = {
      ...copy,
      columns: [...(copy.columns ?? []), ...columns],
      tags: [...(copy.tags ?? []), ...tags],
    };
    await this.#copies.record([announced]);
    return announced;
  }

  /** A table becomes the copy of the sender's only once it fits, so this record binds nothing new. */
  #recordBeforeGrowth(meta: TableMeta): Copy {
    const { schema } = this.#matches;
    if (schema.kind === 'copy') return schema.copy;
    // It stays the copy of the earlier table, whose last rows may yet arrive.
    if (schema.kind === 'unbound' && schema.holder !== undefined) return schema.holder;
    // The record may be an earlier server's, whose id means another table at this source.
    return { ...this.#known, ...copyOf(meta, { name: this.#layout.name }, undefined) };
  }

  /** Withdraws what was refused, because a user may now give its name to a column with values. */
  async #withdraw(announced: Copy, meta: TableMeta | undefined): Promise<void> {
    const columns = withoutRefused(announced.columns!, meta?.schema.columns ?? []);
    const tags = withoutRefused(announced.tags!, meta?.schema.tags ?? []);
    // It was the target's own table, and the pipe has left no trace in it.
    const isUntouched = this.#known === undefined && columns.length + tags.length === 0;
    if (isUntouched) await this.#copies.record([], [announced.uid]);
    else await this.#copies.record([{ ...announced, columns, tags }]);
  }

  /** The pipe's tag is what tells the plants apart, so no sender renames it. */
  #renames(role: Role, others: readonly CopiedField[]): Rename[] {
    const pipeTag = this.#copies.sender.tag?.name;
    return planRenames(this.fields(role), others).filter(({ from }) => from !== pipeTag);
  }

  #recordOf(meta: TableMeta, isCurrent: boolean): Copy {
    const { schema } = this.#matches;
    const facts = { isCurrent, isMirror: this.#copies.sender.isMirror === true };
    return {
      ...this.#known,
      ...copyOf(meta, this.#layout, schema),
      ...(schema.kind === 'copy' && !isCurrent && { sourceName: schema.copy.sourceName }),
      columns: knownAfter(this.fields('column'), meta.schema.columns, facts),
      tags: knownAfter(this.fields('tag'), meta.schema.tags, facts),
    };
  }

  /** The state, if it needs no further call to the mnode. */
  #evidentState(): SchemaState | undefined {
    const { schema, meta } = this.#matches;
    if (isTooLong(this.own.name))
      return { kind: 'conflict', meta, reason: this.#copies.tooLongReason };
    const names = new Set<string>();
    for (const { name } of [...this.own.columns, ...this.own.tags]) {
      if (names.has(name))
        return {
          kind: 'conflict',
          meta,
          reason: `the target's ${name} is the copy of another column or tag`,
        };
      names.add(name);
    }
    if (schema.kind !== 'copy' || meta === undefined) return undefined;
    const growth = planSchemaGrowth(meta.schema, this.#wanted().shape(meta.schema));
    return 'actions' in growth && growth.actions.length === 0 ? { kind: 'fits', meta } : undefined;
  }

  #wanted(): WantedTable {
    const { own } = this;
    return { ...own, shape: (existing) => withPipeTag(own, this.#copies.sender.tag, existing) };
  }
}
