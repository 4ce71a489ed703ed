import { exactText, type Steps } from '@tdnode/common';
import type { Dropped } from '@tdnode/contracts';
import { REMOVED, TIME, type Page, type ReadonlyPage } from './page.ts';
import { PagedRows, rowOf } from './paged-rows.ts';
import { mixed } from './table-names.ts';

/** The positions of a row's numbers that follow its id and the time of its drop. */
const UNDO_ID = 2;
const STABLE_UID = 3;
export const DROPPED_NUMBERS = 4;

/**
 * The groups of rows. A `TABLE` row holds everything about a dropped table. An `OTHER` row only
 * marks the position of an object in `#others` among the drops.
 */
const TABLE = 0;
const OTHER = 1;

/**
 * A row's bytes are the length of its name, which takes this many, then the name, and then a
 * table's records.
 */
const LENGTH_BYTES = 2;
const NO_CHANGE = 0;
const encoder = new TextEncoder();

/** Dropped objects as a checkpoint stores them. */
export interface FrozenDropped {
  readonly pages: readonly Page[];
  /** The objects that are not tables, by id. */
  readonly others: ReadonlyMap<number, Dropped>;
}

/** What a search can test without decoding a table. The object is reused. */
export interface DropSummary extends Pick<Dropped, 'id' | 'what' | 'droppedAt' | 'stableUid'> {
  readonly undoId?: number | undefined;
}

/** Narrows a search. */
export interface DropFilter {
  readonly name?: string;
  /** The latest time of the drop. A search skips whole pages of later drops. */
  readonly droppedBy?: number;
  readonly accepts?: (drop: DropSummary) => boolean;
}

/**
 * The dropped objects of a database, by id, oldest first. `drop tables` may leave millions, so child
 * and normal tables are kept in pages, outside the heap. Each read of one returns a new object.
 */
export class DroppedObjects {
  readonly #rows = new PagedRows(DROPPED_NUMBERS, (page, row) => hashOfId(page.uid(row)));
  readonly #others = new Map<number, Dropped>();
  readonly #tablesByVgroup = new Map<number, number>();
  readonly #tablesByChange = new Map<number, number>();

  /** Rebuilds the objects that `freeze` has returned, a page at each step. */
  static *load({ pages, others }: FrozenDropped): Steps<DroppedObjects> {
    const objects = new DroppedObjects();
    for (const [id, entry] of others) objects.#others.set(id, entry);
    yield* objects.#rows.load(pages);
    for (const page of pages) {
      for (let row = 0; row < page.rows; row++) objects.#count(page, row, 1);
      yield;
    }
    return objects;
  }

  get size(): number {
    return this.#rows.size;
  }

  /** The memory that its pages use, in bytes. */
  get byteSize(): number {
    return this.#rows.byteSize;
  }

  /** The supertables and the closed vgroups. */
  get others(): Dropped[] {
    return [...this.#others.values()];
  }

  /** The vgroups that have the rows of any dropped object, apart from the closed vgroups' own entries. */
  get vgIds(): Set<number> {
    const supertables = this.others.filter(({ what }) => what === 'stable');
    return new Set([...this.#tablesByVgroup.keys(), ...supertables.flatMap(({ vgIds }) => vgIds)]);
  }

  /** The number of the tables here that a `drop tables` has dropped. */
  countOfChange(undoId: number): number {
    return this.#tablesByChange.get(undoId) ?? 0;
  }

  has(id: number): boolean {
    return this.#find(id) >= 0;
  }

  get(id: number): Dropped | undefined {
    const ordinal = this.#find(id);
    if (ordinal < 0) return undefined;
    return this.#others.get(id) ?? tableAt(this.#rows.pageOf(ordinal), rowOf(ordinal));
  }

  /** Adds an object as the newest. Its id must be new. */
  add(entry: Dropped): void {
    const { id, what, droppedAt, undoId = NO_CHANGE, stableUid, vgIds } = entry;
    const isTable = what === 'table';
    const name = encoder.encode(entry.name);
    const records = isTable ? entry.records : [];
    const bytes = new Uint8Array(LENGTH_BYTES + name.length + records.length);
    bytes[0] = name.length;
    bytes[1] = name.length >> 8;
    bytes.set(name, LENGTH_BYTES);
    bytes.set(records, LENGTH_BYTES + name.length);
    this.#rows.append(hashOfId(id), {
      numbers: [id, droppedAt, undoId, stableUid],
      vgId: isTable ? vgIds[0]! : 0,
      group: isTable ? TABLE : OTHER,
      bytes,
    });
    if (!isTable) this.#others.set(id, entry);
    const ordinal = this.#find(id);
    this.#count(this.#rows.pageOf(ordinal), rowOf(ordinal), 1);
  }

  delete(id: number): void {
    const ordinal = this.#find(id);
    if (ordinal < 0) return;
    this.#count(this.#rows.pageOf(ordinal), rowOf(ordinal), -1);
    this.#others.delete(id);
    this.#rows.remove([ordinal]);
  }

  /** Yields the objects that exist now and pass the filter, oldest first. */
  values(filter: DropFilter = {}): Generator<Dropped> {
    return droppedObjectsIn(this.freeze(), filter);
  }

  freeze(): FrozenDropped {
    return { pages: this.#rows.freeze(), others: new Map(this.#others) };
  }

  #find(id: number): number {
    const rows = this.#rows;
    return rows.find(hashOfId(id), (ordinal) => rows.pageOf(ordinal).uid(rowOf(ordinal)) === id);
  }

  #count(page: ReadonlyPage, row: number, added: number): void {
    if (page.groups[row] !== TABLE) return;
    addTo(this.#tablesByVgroup, page.vgIds[row]!, added);
    addTo(this.#tablesByChange, page.number(row, UNDO_ID), added);
  }
}

/** Like `DroppedObjects.values`, for a snapshot. */
export function* droppedObjectsIn(
  { pages, others }: FrozenDropped,
  { name, droppedBy = Infinity, accepts }: DropFilter = {},
): Generator<Dropped> {
  const wanted = name === undefined ? undefined : encoder.encode(name);
  const summary = new RowSummary(others);
  for (const page of pages) {
    if (page.minTime > droppedBy) continue;
    summary.page = page;
    for (let row = 0; row < page.rows; row++) {
      if (page.groups[row] === REMOVED || page.number(row, TIME) > droppedBy) continue;
      if (wanted !== undefined && !hasName(page, row, wanted)) continue;
      summary.row = row;
      if (accepts?.(summary) === false) continue;
      yield page.groups[row] === TABLE ? tableAt(page, row) : others.get(page.uid(row))!;
    }
  }
}

class RowSummary implements DropSummary {
  readonly #others: FrozenDropped['others'];
  page!: Page;
  row = 0;

  constructor(others: FrozenDropped['others']) {
    this.#others = others;
  }

  get id(): number {
    return this.page.uid(this.row);
  }

  get what(): Dropped['what'] {
    return this.page.groups[this.row] === TABLE ? 'table' : this.#others.get(this.id)!.what;
  }

  get droppedAt(): number {
    return this.page.number(this.row, TIME);
  }

  get stableUid(): number {
    return this.page.number(this.row, STABLE_UID);
  }

  get undoId(): number | undefined {
    const undoId = this.page.number(this.row, UNDO_ID);
    return undoId === NO_CHANGE ? undefined : undoId;
  }
}

function tableAt(page: ReadonlyPage, row: number): Dropped {
  const bytes = page.bytesOf(row);
  const nameEnd = LENGTH_BYTES + nameLengthAt(bytes, 0);
  const undoId = page.number(row, UNDO_ID);
  return {
    id: page.uid(row),
    what: 'table',
    name: exactText(bytes.subarray(LENGTH_BYTES, nameEnd)),
    droppedAt: page.number(row, TIME),
    stableUid: page.number(row, STABLE_UID),
    tables: 1,
    vgIds: [page.vgIds[row]!],
    records: bytes.subarray(nameEnd),
    ...(undoId !== NO_CHANGE && { undoId }),
  };
}

function nameLengthAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8);
}

function hasName(page: ReadonlyPage, row: number, name: Uint8Array): boolean {
  const start = page.start(row);
  if (nameLengthAt(page.bytes, start) !== name.length) return false;
  // Compare from the end, where the names of similar devices usually differ.
  for (let i = name.length - 1; i >= 0; i--)
    if (page.bytes[start + LENGTH_BYTES + i] !== name[i]) return false;
  return true;
}

function hashOfId(id: number): number {
  return mixed((id | 0) ^ mixed((id / 2 ** 32) | 0));
}

function addTo(counts: Map<number, number>, key: number, added: number): void {
  const count = (counts.get(key) ?? 0) + added;
  if (count > 0) counts.set(key, count);
  else counts.delete(key);
}
