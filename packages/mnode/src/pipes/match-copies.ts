/** Finds the copies of a sender's tables: by their uids, and else by their names. Changes nothing. */
import {
  NO_SOURCE_ID,
  asideSuffix,
  forgottenRenameText,
  type Copy,
  type CopyMatch,
  type CopyMatchRequest,
  type CopyMatches,
  type SourceTable,
} from '@tdnode/contracts';
import { tableMeta } from '../catalog/tables.ts';
import type { DbState } from '../sdb/db-state.ts';
import { currentNames, uidOfName } from './current-names.ts';
import { forgottenRenames } from './former-names.ts';
import { Ownership } from './ownership.ts';

/** The kind of table that is looked for: child tables of the supertable with this uid, or a schema. */
type Role =
  | { readonly kind: 'child'; readonly of: number }
  | { readonly kind: 'stable' | 'normal' };

const MISSING: CopyMatch = { kind: 'missing' };

/** Matches a schema, and then its child tables. */
export function matchCopies(db: DbState, request: CopyMatchRequest): CopyMatches {
  const ownership = new Ownership(db, request.owner);
  const kind = request.isSupertable ? 'stable' : 'normal';
  let schema = new Matcher(db, ownership, request, { kind }).match([request.schema])[0]!;
  const meta = 'name' in schema ? tableMeta(db, schema.name) : undefined;
  if (meta === undefined) return { schema, meta, tables: request.tables.map(() => MISSING) };
  if (db.streams.has(meta.uid))
    schema = conflict(`a continuous query of the target writes its ${meta.name}`);
  const children = new Matcher(db, ownership, request, { kind: 'child', of: meta.uid });
  return { schema, meta, tables: children.match(request.tables) };
}

class Matcher {
  readonly #db: DbState;
  readonly #ownership: Ownership;
  readonly #request: CopyMatchRequest;
  readonly #role: Role;
  readonly #prefix: string;
  /** For a restored source, the copies that the pipe has dropped last, by the source's names. */
  readonly #dropped = new Map<string, Copy>();
  /** By their former names, the copies whose renames the source may have forgotten. */
  readonly #renamed = new Map<string, Copy>();

  constructor(db: DbState, ownership: Ownership, request: CopyMatchRequest, role: Role) {
    this.#db = db;
    this.#ownership = ownership;
    this.#request = request;
    this.#role = role;
    this.#prefix = role.kind === 'stable' ? '' : request.owner.prefix;
    for (const { id: uid } of request.isRestored ? db.dropped.values() : []) {
      const copy = ownership.own.byUid.get(uid);
      if (copy?.isDropped === true && this.#hasRole(copy)) this.#dropped.set(copy.sourceName, copy);
    }
    for (const [name, copy] of forgottenRenames(ownership, request))
      if (this.#hasRole(copy)) this.#renamed.set(name, copy);
  }

  match(tables: readonly SourceTable[]): (CopyMatch | undefined)[] {
    const unusual = new Set(tables.filter((table) => !this.#isUsual(table)));
    const copies = [...unusual].flatMap((table) => this.#copyOf(table) ?? []);
    const names = currentNames(
      this.#db,
      copies.map(({ uid, sourceName }) => ({ uid, name: this.#prefix + sourceName })),
    );
    return tables.map((table) => (unusual.has(table) ? this.#matchOf(table, names) : undefined));
  }

  #isUsual({ uid, name }: SourceTable): boolean {
    const copy = this.#ownership.own.bySource.get(uid ?? name);
    return (
      this.#role.kind === 'child' &&
      copy?.sourceName === name &&
      copy.schemaUid === this.#role.of &&
      !copy.isDropped &&
      copy.uid === uidOfName(this.#db, this.#prefix + name) &&
      !this.#ownership.isShared(copy.uid)
    );
  }

  #copyOf({ uid = NO_SOURCE_ID, name }: SourceTable): Copy | undefined {
    const { bySource } = this.#ownership.own;
    return bySource.get(uid) ?? bySource.get(name);
  }

  #matchOf(table: SourceTable, names: ReadonlyMap<number, string>): CopyMatch {
    const copy = this.#copyOf(table);
    const isBound = copy?.sourceId === (table.uid ?? NO_SOURCE_ID);
    const renamed = isBound ? undefined : this.#renamed.get(table.name);
    // Going by its name could double its rows, or mix them with another table's.
    if (renamed !== undefined) return forgottenRename(renamed);
    if (copy === undefined) return this.#byName(table);
    const name = names.get(copy.uid);
    if (name !== undefined && this.#hasRole(copy))
      return isBound ? this.#found(table, name, copy) : { kind: 'unbound', name, copy };
    const dropped = this.#db.dropped.get(copy.uid);
    if (dropped === undefined) return this.#byName(table);
    if (copy.isDropped && copy.sourceId === table.uid) {
      if (this.#hasRole(copy))
        return { kind: 'dropped', lastName: dropped.name, copy, ...this.#holderOf(table) };
      return conflict(
        `its history is in the target's dropped table ${dropped.name}, which has another supertable: undrop or purge it there`,
      );
    }
    const replacement = this.#byName(table);
    if (copy.isDropped || !this.#hasRole(copy) || replacement.kind !== 'missing')
      return replacement;
    // A new copy would prevent the undrop, and lack the history that the source no longer has.
    return conflict(
      `its copy ${dropped.name} was dropped at the target: undrop it there, or purge it to have it copied anew`,
    );
  }

  #byName(table: SourceTable): CopyMatch {
    const name = this.#prefix + table.name;
    const uid = uidOfName(this.#db, name);
    const renamed = this.#renamedCopy(table);
    if (renamed !== undefined) return renamed;
    if (uid === undefined) {
      const copy = this.#dropped.get(table.name);
      if (copy === undefined) return MISSING;
      return { kind: 'dropped', lastName: this.#db.dropped.get(copy.uid)!.name, copy };
    }
    const own = this.#ownership.own.byUid.get(uid);
    // A request without ids has nothing but the name to go by.
    if (own !== undefined && table.uid === undefined) return this.#found(table, name, own);
    const copy = this.#ownership.copyOf(uid);
    if (copy !== undefined) return { kind: 'unbound', name, copy, ...this.#holderOf(table) };
    return this.#foreignConflict(uid, name) ?? { kind: 'unbound', name };
  }

  /** The copy of the last table of this name, if the target calls it something else. */
  #renamedCopy(table: SourceTable): CopyMatch | undefined {
    const { own, predecessors } = this.#ownership;
    for (const set of [own, ...predecessors]) {
      const copy = set.bySourceName.get(table.name);
      if (copy === undefined || copy.isDropped || !this.#hasRole(copy)) continue;
      const { uid } = copy;
      const name = currentNames(this.#db, [{ uid, name: this.#prefix + table.name }]).get(uid);
      if (name === this.#prefix + table.name) return undefined;
      if (name === undefined || name.endsWith(asideSuffix(uid))) continue;
      const isHeld = set === own && table.uid !== undefined && copy.sourceId !== NO_SOURCE_ID;
      return { kind: 'unbound', name, copy, ...(isHeld && { holder: copy }) };
    }
    return undefined;
  }

  #foreignConflict(uid: number, name: string): CopyMatch | undefined {
    const ownership = this.#ownership;
    if (this.#role.kind === 'stable' || ownership.isShared(uid)) return undefined;
    if (this.#prefix === '' && this.#request.isMirror) return undefined;
    const rival = ownership.rivalOf(uid) ?? ownership.likelierOwnerOf(name);
    if (rival === undefined) return undefined;
    return conflict(`the target's ${name} belongs to its inflow with the prefix '${rival.prefix}'`);
  }

  #found(table: SourceTable, name: string, copy: Copy): CopyMatch {
    const isShared = this.#role.kind !== 'stable' && this.#ownership.isShared(copy.uid);
    return { kind: 'copy', name, copy, isShared, ...this.#holderOf(table) };
  }

  #holderOf(table: SourceTable): { readonly holder?: Copy } {
    const uid = uidOfName(this.#db, this.#prefix + table.name);
    const holder = uid === undefined ? undefined : this.#ownership.own.byUid.get(uid);
    if (holder === undefined || table.uid === undefined) return {};
    return holder.sourceId === table.uid || holder.sourceId === NO_SOURCE_ID ? {} : { holder };
  }

  #hasRole({ uid, schemaUid }: Copy): boolean {
    if (this.#role.kind === 'child') return schemaUid === this.#role.of && uid !== schemaUid;
    const { schemaByUid, dropped } = this.#db;
    const isStable = schemaByUid.get(uid)?.isStable ?? dropped.get(uid)?.what === 'stable';
    return uid === schemaUid && isStable === (this.#role.kind === 'stable');
  }
}

function conflict(reason: string): CopyMatch {
  return { kind: 'conflict', reason };
}

function forgottenRename(holder: Copy): CopyMatch {
  const reason = forgottenRenameText('a table of this name', holder.sourceName);
  return { kind: 'conflict', reason, holder };
}
