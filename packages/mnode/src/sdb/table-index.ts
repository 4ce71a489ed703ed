import { NameMap, assert, freeBuffers, outgrow, type NameList } from '@tdnode/common';

/** The indexed fields of one table. */
export interface TableRow {
  readonly uid: number;
  readonly vgId: number;
  /** Ordinal of the schema in its database: the supertable's, or a normal table's own. */
  readonly schema: number;
  /** Epoch ms. */
  readonly created: number;
}

const FIRST_CAPACITY = 64;

/**
 * Scratch buffer for encoding a name to look up. Table names are shorter, so a truncated name
 * matches nothing.
 */
const nameBytes = new Uint8Array(1024);
const encoder = new TextEncoder();

/**
 * Encodes a name into `nameBytes` and returns its length. ASCII is copied in a loop, which is much
 * faster for short strings.
 */
function encodeName(name: string): number {
  const { length } = name;
  if (length > nameBytes.length) return encoder.encodeInto(name, nameBytes).written;
  for (let i = 0; i < length; i++) {
    const code = name.charCodeAt(i);
    if (code > 127) return encoder.encodeInto(name, nameBytes).written;
    nameBytes[i] = code;
  }
  return length;
}

/**
 * The child tables and normal tables of one database: a hash from name to uid, vgroup, schema and
 * creation time, stored in typed arrays. There is no object or string per table, so a million
 * tables take at most about 110 MB.
 *
 * An ordinal is a row of the arrays and the value in the `NameMap`. A dropped table's row is
 * reused. Iteration follows the order of the names in the map, not the ordinals.
 */
export class TableIndex {
  readonly #names = new NameMap();
  #uids = new Float64Array(FIRST_CAPACITY);
  #vgIds = new Int32Array(FIRST_CAPACITY);
  #schemas = new Int32Array(FIRST_CAPACITY);
  #created = new Float64Array(FIRST_CAPACITY);
  /** Number of rows ever used. */
  #rows = 0;
  /** Rows of dropped tables, for reuse. */
  readonly #free: number[] = [];

  /** Number of tables. */
  get size(): number {
    return this.#names.size;
  }

  /** Memory usage in bytes. */
  get byteSize(): number {
    return this.#names.byteSize + this.#uids.length * 24 + this.#free.length * 8;
  }

  /** The ordinal of a name, or -1. */
  find(name: Uint8Array): number {
    return this.#names.find(name, 0, name.length);
  }

  /** The ordinal of a name given as a string, or -1. */
  findText(name: string): number {
    const length = encodeName(name);
    return this.#names.find(nameBytes, 0, length);
  }

  /**
   * Reserves capacity for `count` more tables, arriving at the capacity that adding them one by one
   * would.
   */
  reserve(count: number): void {
    this.#names.reserve(count);
    let capacity = this.#uids.length;
    while (capacity < this.#rows + count) capacity *= 2;
    if (capacity > this.#uids.length) this.#grow(capacity);
  }

  /** Adds a table; the name must be new and is copied. */
  add(name: Uint8Array, { uid, vgId, schema, created }: TableRow): void {
    const ordinal = this.#free.pop() ?? this.#rows++;
    if (ordinal >= this.#uids.length) this.#grow(this.#uids.length * 2);
    this.#uids[ordinal] = uid;
    this.#vgIds[ordinal] = vgId;
    this.#schemas[ordinal] = schema;
    this.#created[ordinal] = created;
    const before = this.#names.set(name, 0, name.length, ordinal);
    assert(before < 0, 'a table name must not be added twice');
  }

  /** Returns a name that both indexes have, as a view, or undefined. */
  findCommon(other: TableIndex): Uint8Array | undefined {
    return this.#names.findCommon(other.#names);
  }

  /**
   * Adds all tables of `other`, whose names must be new. `schemas` has the ordinal here of each schema
   * ordinal there. No table may ever have been removed from `other`.
   */
  addAll(other: TableIndex, schemas: readonly number[]): void {
    assert(other.#free.length === 0, 'the added index must have no free rows');
    const count = other.#rows;
    const first = this.#rows;
    this.reserve(count);
    this.#names.addAll(other.#names, first);
    this.#uids.set(other.#uids.subarray(0, count), first);
    this.#vgIds.set(other.#vgIds.subarray(0, count), first);
    this.#created.set(other.#created.subarray(0, count), first);
    for (let row = 0; row < count; row++)
      this.#schemas[first + row] = schemas[other.#schemas[row]!]!;
    this.#rows += count;
  }

  /** Removes a table. Returns false if there is none with that name. */
  remove(name: Uint8Array): boolean {
    const ordinal = this.#names.delete(name, 0, name.length);
    if (ordinal < 0) return false;
    this.#release(ordinal);
    return true;
  }

  /** Removes the tables for which `shouldRemove` returns true. It is called once per table. */
  removeWhere(shouldRemove: (ordinal: number) => boolean): void {
    this.#names.deleteWhere((ordinal) => {
      if (!shouldRemove(ordinal)) return false;
      this.#release(ordinal);
      return true;
    });
  }

  /** Gives an existing table an unused name. It keeps its ordinal, which is returned. */
  rename(name: string, newName: string): number {
    const ordinal = this.#names.delete(nameBytes, 0, encodeName(name));
    assert(ordinal >= 0, 'a renamed table must exist');
    const before = this.#names.set(nameBytes, 0, encodeName(newName), ordinal);
    assert(before < 0, 'a table name must not be added twice');
    return ordinal;
  }

  /** Puts the tables with these uids into another vgroup, and returns their ordinals. */
  move(uids: ReadonlySet<number>, vgId: number): number[] {
    const moved: number[] = [];
    for (let ordinal = 0; ordinal < this.#rows; ordinal++)
      if (uids.has(this.#uids[ordinal]!)) moved.push(ordinal);
    for (const ordinal of moved) this.#vgIds[ordinal] = vgId;
    return moved;
  }

  /** By uid, the vgroups of those tables that exist. It takes a pass over all tables. */
  vgIdsOf(uids: ReadonlySet<number>): Map<number, number> {
    const vgIds = new Map<number, number>();
    for (let ordinal = 0; ordinal < this.#rows; ordinal++) {
      const uid = this.#uids[ordinal]!;
      if (uids.has(uid)) vgIds.set(uid, this.#vgIds[ordinal]!);
    }
    return vgIds;
  }

  uid(ordinal: number): number {
    return this.#uids[ordinal]!;
  }

  vgId(ordinal: number): number {
    return this.#vgIds[ordinal]!;
  }

  schema(ordinal: number): number {
    return this.#schemas[ordinal]!;
  }

  created(ordinal: number): number {
    return this.#created[ordinal]!;
  }

  /**
   * Calls `visit` with every table. The name is a view that is valid only during the call. Tables
   * must not be added or removed meanwhile.
   */
  forEach(visit: (name: Uint8Array, ordinal: number) => void): void {
    this.#names.forEach(visit);
  }

  /** Like `forEach`, for at most `count` tables that were added around the named one. */
  forEachNear(
    name: string,
    count: number,
    visit: (name: Uint8Array, ordinal: number) => void,
  ): void {
    this.#names.forEachNear(nameBytes.subarray(0, encodeName(name)), count, visit);
  }

  /** Returns a snapshot that can be read incrementally while the index changes. */
  list(): TableList {
    const rows = this.#rows;
    return new TableList(this.#names.list(), {
      uids: this.#uids.slice(0, rows),
      vgIds: this.#vgIds.slice(0, rows),
      schemas: this.#schemas.slice(0, rows),
      created: this.#created.slice(0, rows),
    });
  }

  /** A free row must match no uid. */
  #release(ordinal: number): void {
    this.#uids[ordinal] = -1;
    this.#free.push(ordinal);
  }

  #grow(capacity: number): void {
    this.#uids = outgrow(this.#uids, new Float64Array(capacity));
    this.#vgIds = outgrow(this.#vgIds, new Int32Array(capacity));
    this.#schemas = outgrow(this.#schemas, new Int32Array(capacity));
    this.#created = outgrow(this.#created, new Float64Array(capacity));
  }
}

/** The columns of an index, by ordinal. */
interface TableColumns {
  readonly uids: Float64Array;
  readonly vgIds: Int32Array;
  readonly schemas: Int32Array;
  readonly created: Float64Array;
}

/** A snapshot of a `TableIndex`, in order of creation. */
export class TableList {
  readonly #names: NameList;
  readonly #columns: TableColumns;

  constructor(names: NameList, columns: TableColumns) {
    this.#names = names;
    this.#columns = columns;
  }

  /** Number of positions, including those of dropped tables. */
  get length(): number {
    return this.#names.count;
  }

  /** Returns the name's length in bytes, or -1 for a dropped table. */
  nameLength(position: number): number {
    const { lengths, values } = this.#names;
    return values[position]! < 0 ? -1 : lengths[position]!;
  }

  /** Returns the name as a view that stays valid, or undefined for a dropped table. */
  name(position: number): Uint8Array | undefined {
    const { starts, lengths, values, bytes } = this.#names;
    if (values[position]! < 0) return undefined;
    const start = starts[position]!;
    return bytes.subarray(start, start + lengths[position]!);
  }

  /** Frees the memory at once. Neither the list nor a name from it may be used afterwards. */
  free(): void {
    const { starts, lengths, values, bytes } = this.#names;
    const { uids, vgIds, schemas, created } = this.#columns;
    freeBuffers([starts, lengths, values, bytes, uids, vgIds, schemas, created]);
  }

  row(position: number): TableRow {
    const ordinal = this.#names.values[position]!;
    const { uids, vgIds, schemas, created } = this.#columns;
    return {
      uid: uids[ordinal]!,
      vgId: vgIds[ordinal]!,
      schema: schemas[ordinal]!,
      created: created[ordinal]!,
    };
  }
}
