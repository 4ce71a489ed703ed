/** The call `define`. */
import type { TagValue } from '@tdnode/common';
import type {
  CopiedField,
  Copy,
  CopyMatch,
  CopyMatches,
  SourceTable,
  TableMeta,
} from '@tdnode/contracts';
import { GROUP_TABLES, permanentReason, type TableTags, type TagValues } from '@tdnode/coordinator';
import { stopsRows, type Conflict, type Definition } from '../protocol/calls.ts';
import {
  conflictOf,
  copyOf,
  sharedConflict,
  withoutCopy,
  type Copies,
  type TaggedTable,
} from './copies.ts';
import { withoutHistory } from './field-history.ts';
import { knownOf } from './fields.ts';
import { isMisplaced, obstacleOf, place } from './place.ts';
import { SchemaCopy } from './schema-copy.ts';
import { differingTags, tagsOf } from './tags.ts';

type SentTable = Definition['tables'][number];

/** A child table whose name at the target is settled. */
interface Child {
  readonly table: SentTable;
  readonly match: CopyMatch | undefined;
  readonly name: string;
}

/** Returns at most one conflict per table. */
export async function define(copies: Copies, request: Definition): Promise<Conflict[]> {
  const definer = new Definer(copies, request);
  const schema = await definer.defineSchema();
  if (schema !== undefined && request.tables.length > 0) await definer.defineChildren(schema);
  // If all tables have one, that of the schema does not fit, and comes again with the next call.
  return [...definer.conflicts.values()].slice(-GROUP_TABLES);
}

class Definer {
  readonly conflicts = new Map<SourceTable, Conflict>();
  readonly #copies: Copies;
  readonly #request: Definition;

  constructor(copies: Copies, request: Definition) {
    this.#copies = copies;
    this.#request = request;
  }

  /** Returns the supertable or normal table, unless it can take no rows. */
  async defineSchema(): Promise<TableMeta | undefined> {
    const copies = this.#copies;
    const { layout, mode, restoredTo, isDropped = false, endsHistory = false } = this.#request;
    let matches = await this.#match([]);
    if (this.#isStopped(layout, obstacleOf(copies, layout, matches.schema, this.#request)))
      return undefined;
    if (mode !== 'check' && isMisplaced(copies, layout, matches.schema)) {
      if (this.#isStopped(layout, await place(copies, layout, matches.schema, this.#request)))
        return undefined;
      matches = await this.#match([]);
    }
    let schema = new SchemaCopy(copies, layout, matches);
    if (restoredTo !== undefined && this.#isStopped(layout, schema.forgottenRename()))
      return undefined;
    // A dropped table may be using the copy of its successor, whose names are the newer.
    const hasLastNames = !isDropped || matches.schema.kind === 'copy';
    if (mode !== 'check' && hasLastNames && schema.hasRenames) {
      this.#note(layout, await schema.rename());
      schema = new SchemaCopy(copies, layout, await this.#match([]));
    }
    // After a refused rename the old names stay on record, so that the next call tries again.
    const isCurrent =
      !this.conflicts.has(layout) && hasLastNames && !this.#keepsName(layout, matches.schema);
    const adjust = (copy: Copy): Copy => (endsHistory ? withoutHistory(copy) : copy);
    const state = await (mode === 'check'
      ? schema.compare()
      : schema.grow({ creates: true, isCurrent, adjust }));
    if (state.kind !== 'fits') {
      this.#note(layout, schema.conflictOf(state));
      return undefined;
    }
    if (matches.schema.kind === 'unbound') matches = await this.#match([]);
    this.#note(layout, sharedConflict(layout, matches.schema));
    return state.meta;
  }

  async defineChildren(supertable: TableMeta): Promise<void> {
    const copies = this.#copies;
    const { layout, tables, mode } = this.#request;
    const matches = await this.#match(tables);
    const schema = new SchemaCopy(copies, layout, matches);
    const children = await this.#placeChildren(matches, schema);
    const found = await copies.find(
      supertable,
      children.map(({ name }) => name),
    );
    const existing = new Map<Child, { readonly own: TaggedTable; readonly tags: TagValues }>();
    const missing = new Map<Child, TagValues>();
    for (const child of children) {
      const { table } = child;
      const own = found.get(child.name);
      const tags = tagsOf(schema.own, table.tags, copies.sender.tag, supertable);
      if (typeof own === 'string') this.#note(table, conflictOf(table, 'stopped', own));
      else if (typeof tags === 'string') this.#note(table, conflictOf(table, 'stopped', tags));
      else if (own !== undefined) existing.set(child, { own, tags });
      else if (mode === 'check') this.#note(table, withoutCopy(table));
      else missing.set(child, tags);
    }
    const records = [...existing].flatMap(
      ([child, { own }]) => this.#recordOf(child, own.meta) ?? [],
    );
    await copies.record([...records, ...(await this.#create(supertable, missing))]);
    await this.#noteShared([...existing.keys()]);
    const fields = schema.fields('tag');
    const known = fields.sent.flatMap((tag) => knownOf(fields, tag) ?? []);
    const changes = Array.from(existing, ([{ table }, { own, tags }]) =>
      this.#tagChanges(table, own, tags, known),
    );
    await copies.tables.setTags(changes.filter(({ tags }) => tags.size > 0));
  }

  async #placeChildren(matches: CopyMatches, schema: SchemaCopy): Promise<Child[]> {
    const copies = this.#copies;
    const request = this.#request;
    const matchAgain = async (table: SentTable): Promise<CopyMatch | undefined> =>
      (await this.#match([table])).tables[0];
    const children: Child[] = [];
    for (const [i, table] of request.tables.entries()) {
      let match = matches.tables[i];
      if (this.#isStopped(table, obstacleOf(copies, table, match, request))) continue;
      if (request.mode !== 'check' && isMisplaced(copies, table, match)) {
        // Placing an earlier table may have moved this one, or its holder.
        match = await matchAgain(table);
        const mayInherit = await this.#mayInherit(table, match, schema, matches.meta!);
        if (this.#isStopped(table, await place(copies, table, match, request, { mayInherit })))
          continue;
        match = await matchAgain(table);
      }
      const name = match !== undefined && 'name' in match ? match.name : copies.givenName(table);
      children.push({ table, match, name });
    }
    return children;
  }

  /**
   * Whether a table may continue the copy of an earlier table with its name. Tags decide who may
   * read rows, so that requires equal tags.
   */
  async #mayInherit(
    table: SentTable,
    match: CopyMatch | undefined,
    schema: SchemaCopy,
    supertable: TableMeta,
  ): Promise<boolean> {
    // A restored table is the same table, even if it has the tags of an earlier time.
    if (match?.kind !== 'unbound' || this.#request.isRestored === true) return true;
    const copy = (await this.#copies.find(supertable, [match.name])).get(match.name);
    const tags = tagsOf(schema.own, table.tags, this.#copies.sender.tag, supertable);
    // The caller reports these as conflicts.
    if (typeof copy !== 'object' || typeof tags === 'string') return true;
    const reused = schema.fields('tag').known.filter(({ isReused }) => isReused);
    // A reused tag may still hold the value of an earlier tag with its name. That does not count as
    // a difference if the source sends NULL.
    return differingTags(copy, tags).every(
      ({ tag, sent }) => sent === null && reused.some(({ colId }) => colId === tag.colId),
    );
  }

  /** What must be stored of an existing table, if anything. */
  #recordOf({ table, match }: Child, meta: TableMeta): Copy | undefined {
    if (match === undefined || this.#request.mode === 'check' || this.conflicts.has(table))
      return undefined;
    const isRecorded =
      match.kind === 'copy' && match.copy.sourceName === table.name && !match.copy.isDropped;
    return isRecorded || this.#keepsName(table, match) ? undefined : copyOf(meta, table, match);
  }

  /** Whether the copy of a dropped table has an earlier name, because another has its last one. */
  #keepsName(table: SourceTable, match: CopyMatch): boolean {
    return (
      this.#request.isDropped === true &&
      match.kind === 'copy' &&
      isMisplaced(this.#copies, table, match)
    );
  }

  /**
   * Creates the missing child tables, and returns their copy records. The caller must store those
   * with no step in between that a lost connection could cancel: a copy without a record would not
   * follow a rename of its source table.
   */
  async #create(supertable: TableMeta, missing: ReadonlyMap<Child, TagValues>): Promise<Copy[]> {
    const sent = new Map(Array.from(missing.keys(), ({ name, table }) => [name, table]));
    let created: readonly TableMeta[];
    try {
      created = await this.#copies.tables.ensureChildTables(
        supertable,
        new Map(Array.from(missing, ([{ name }, tags]) => [name, tags])),
      );
    } catch (error) {
      const reason = `the target refuses it: ${permanentReason(error)}`;
      for (const table of sent.values()) this.#note(table, conflictOf(table, 'stopped', reason));
      return [];
    }
    return created.map((meta) => copyOf(meta, sent.get(meta.name)!, undefined));
  }

  /** Only a recorded copy tells whether it is shared. */
  async #noteShared(children: readonly Child[]): Promise<void> {
    const tables = children.flatMap(({ table, match }) => (match === undefined ? [] : table));
    if (tables.length === 0 || this.#copies.sender.prefix !== '') return;
    const matches = await this.#match(tables);
    for (const [i, table] of tables.entries())
      this.#note(table, sharedConflict(table, matches.tables[i]));
  }

  #tagChanges(
    table: SentTable,
    copy: TaggedTable,
    wanted: TagValues,
    known: readonly CopiedField[],
  ): TableTags {
    const { mode, newerTags = [] } = this.#request;
    const overwrites = mode === 'overwrite' && this.conflicts.get(table)?.kind !== 'shared';
    const tags = new Map<number, TagValue>();
    let earlier: Conflict | undefined;
    for (const { tag, own, sent } of differingTags(copy, wanted)) {
      const field = known.find(({ colId }) => colId === tag.colId);
      const isNewer = newerTags.some((id) => id === field?.sourceId);
      // The value is that of an earlier tag of this name, which only the target still has.
      if (sent === null && field?.isReused === true && !isNewer) {
        const reason = `the target has a value where the source has NULL, in tag ${tag.name}, which may have been added again`;
        if (mode === 'check') earlier = conflictOf(table, 'superset', reason);
        continue;
      }
      // Outside a circle, a NULL may be newer than the value of a restored source.
      const isUnset =
        own === null && (field === undefined || this.#copies.sender.isMirror !== false);
      if (isNewer || overwrites || (mode !== 'check' && isUnset)) tags.set(tag.colId, sent);
      else if (!this.conflicts.has(table))
        this.#note(table, conflictOf(table, 'differs', `tag ${tag.name} differs`));
    }
    if (!this.conflicts.has(table)) this.#note(table, earlier);
    return { table: copy.meta, tags };
  }

  #match(tables: readonly SourceTable[]): Promise<CopyMatches> {
    return this.#copies.match(this.#request.layout, tables, this.#request);
  }

  /** Notes the conflict, if there is one, and returns whether it ends the work on the table. */
  #isStopped(table: SourceTable, conflict: Conflict | undefined): boolean {
    this.#note(table, conflict);
    return conflict !== undefined && stopsRows(conflict);
  }

  #note(table: SourceTable, conflict: Conflict | undefined): void {
    if (conflict !== undefined) this.conflicts.set(table, conflict);
  }
}
