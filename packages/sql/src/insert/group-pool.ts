import { assert, invalidOperation, type SubmitWriter } from '@tdnode/common';
import type { InsertCatalog, TableSchema } from './catalog.ts';
import { readColumnList } from './column-list.ts';
import { RowGroup, type Layout } from './row-group.ts';

/** The payload for one vgroup; valid until the next parse. */
export interface SubmitPart {
  readonly vgId: number;
  readonly payload: Uint8Array<ArrayBuffer>;
}

/**
 * Thrown if a table recurs with a different column list. The statement is then parsed again with
 * all columns.
 */
export const RepeatedTable = Symbol('a table with two lists of columns');

/** The most layouts and groups to cache. Beyond that, the whole cache is dropped. */
const MAX_LAYOUTS = 1024;
const MAX_GROUPS = 4096;
/** Bytes that all groups together may keep between statements. */
const MAX_KEPT_BYTES = 16 * 1024 * 1024;
/** The bound on vgIds that lets a layout id and a vgId share one numeric key. */
const VG_IDS = 2 ** 20;

/**
 * The row groups of the current statement, whose memory is kept for the next one. A clause's group
 * is determined by its schema, column list and vgroup. Owned by one parser.
 */
export class GroupPool {
  readonly #catalog: InsertCatalog;
  /** Groups that hold rows of this statement, in the order of their first row. */
  readonly used: RowGroup[] = [];
  #groups = new Map<number, RowGroup>();
  #keptBytes = 0;
  #layouts = 0;
  /** Layout of all columns, by the schema's ordinal. */
  #whole: Layout[] = [];
  #listed = new Map<string, Layout>();
  /** The group of this statement's previous clause, if that had no column list. */
  #plain: RowGroup | undefined;
  #statement = 0;
  #allColumns = false;
  /** By table: the last statement in which it appeared, and its layout there. */
  #seenIn = new Uint32Array(64);
  #seenAs = new Uint32Array(64);

  constructor(catalog: InsertCatalog) {
    this.#catalog = catalog;
  }

  /**
   * Begins a statement. With `allColumns`, all column lists of a schema share one group, and
   * unlisted columns are NULL.
   */
  begin(allColumns: boolean): void {
    this.#dropExcess();
    this.used.length = 0;
    this.#plain = undefined;
    this.#allColumns = allColumns;
    this.#statement++;
    if (this.#statement === 2 ** 32) {
      this.#statement = 1;
      this.#seenIn.fill(0);
    }
  }

  /**
   * Returns a clause's group, with a segment open for its table. `columns` is the position of the
   * column list, or 0.
   */
  open(table: number, sql: Uint8Array, columns: number, end: number): RowGroup {
    const schema = this.#catalog.schema(table);
    const vgId = this.#catalog.vgId(table);
    let group = this.#plain;
    if (columns !== 0 || group?.layout.schema !== schema || group.vgId !== vgId)
      group = this.#find(schema, vgId, sql, columns, end);
    this.#noteTable(table, group);
    group.openSegment(this.#catalog.uid(table));
    return group;
  }

  #find(
    schema: TableSchema,
    vgId: number,
    sql: Uint8Array,
    columns: number,
    end: number,
  ): RowGroup {
    const whole = this.#wholeLayout(schema);
    const layout = columns === 0 ? whole : this.#listedLayout(schema, sql, columns, end);
    const group = this.#groupOf(this.#allColumns ? whole : layout, vgId);
    if (group.statement !== this.#statement) {
      group.begin(this.#statement);
      this.used.push(group);
    }
    if (this.#allColumns) group.bind(layout.bound);
    this.#plain = columns === 0 ? group : undefined;
    return group;
  }

  /** Encodes the used groups as one payload per vgroup. */
  writeParts(writer: SubmitWriter): SubmitPart[] {
    writer.clear(MAX_KEPT_BYTES);
    const parts: SubmitPart[] = [];
    const { used } = this;
    const done = new Set<number>();
    for (let i = 0; i < used.length; i++) {
      const { vgId, rule } = used[i]!;
      if (used.length > 1) {
        if (done.has(vgId)) continue;
        done.add(vgId);
      }
      const from = writer.position;
      if (rule !== undefined) writer.mark(rule);
      for (let j = i; j < used.length; j++) if (used[j]!.vgId === vgId) used[j]!.write(writer);
      parts.push({ vgId, payload: writer.view(from) });
    }
    return parts;
  }

  #groupOf(layout: Layout, vgId: number): RowGroup {
    assert(vgId < VG_IDS, 'vgId within its bounds');
    const key = layout.id * VG_IDS + vgId;
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = new RowGroup(layout, vgId);
      this.#groups.set(key, group);
    }
    return group;
  }

  #wholeLayout(schema: TableSchema): Layout {
    const known = this.#whole[schema.ordinal];
    if (known !== undefined && known.schema === schema) return known;
    const layout: Layout = {
      id: this.#layouts++,
      schema,
      bound: schema.schema.columns.map((_, i) => i),
    };
    this.#whole[schema.ordinal] = layout;
    return layout;
  }

  #listedLayout(schema: TableSchema, sql: Uint8Array, pos: number, end: number): Layout {
    const bound = readColumnList(schema.schema.columns, sql, pos, end);
    if (!bound.includes(0)) throw invalidOperation('primary timestamp column can not be null');
    const key = `${schema.ordinal}:${bound.join()}`;
    const known = this.#listed.get(key);
    if (known !== undefined && known.schema === schema) return known;
    const layout: Layout = { id: this.#layouts++, schema, bound };
    this.#listed.set(key, layout);
    return layout;
  }

  #noteTable(table: number, group: RowGroup): void {
    if (table >= this.#seenIn.length) this.#growSeen(table + 1);
    if (this.#seenIn[table] === this.#statement) {
      if (this.#seenAs[table] !== group.layout.id) throw RepeatedTable;
      group.noteRepeat();
    }
    this.#seenIn[table] = this.#statement;
    this.#seenAs[table] = group.layout.id;
  }

  #growSeen(tables: number): void {
    const seenIn = new Uint32Array(tables * 2);
    seenIn.set(this.#seenIn);
    this.#seenIn = seenIn;
    const seenAs = new Uint32Array(tables * 2);
    seenAs.set(this.#seenAs);
    this.#seenAs = seenAs;
  }

  #dropExcess(): void {
    for (const group of this.used) this.#keptBytes += group.takeGrowth();
    const kept = this.#keptBytes;
    if (this.#layouts < MAX_LAYOUTS && this.#groups.size < MAX_GROUPS && kept < MAX_KEPT_BYTES)
      return;
    this.#keptBytes = 0;
    this.#groups = new Map();
    this.#layouts = 0;
    this.#whole = [];
    this.#listed = new Map();
  }
}
