/** An mnode, vnodes and a writer made of plain data, on which `undo` runs without a server. */
import {
  Account,
  SqlType,
  cellAt,
  encodeBatch,
  type Batch,
  type Cell,
  type Column,
  type UserRights,
} from '@tdnode/common';
import {
  BUILD_LEVEL,
  decodeChanges,
  type RowSet,
  type RowsWritten,
  type TableMeta,
  type UndoEffect,
  type UndoPage,
  type UndoRows,
} from '@tdnode/contracts';
import { ColumnBuilder } from '@tdnode/query';
import { parseStatement, type Undo } from '@tdnode/sql';
import { expect } from 'vitest';
import type { UndoEnvironment } from '../src/undo/undo-run.ts';
import { executeUndo } from '../src/undo/undo.ts';

/** The uids of the supertable `s`, of its tables `a` and `b`, and of a rollup with one state table. */
export const [S, A, B, ROLLUP, STATES] = [100, 101, 102, 200, 201];
/** The uid of a table that `undo … into` creates. */
export const COPY = 300;
/** The WAL version of all pages. */
export const VERSION = 40;

export const column = (name: string, colId: number): Column => ({
  name,
  colId,
  type: SqlType.DOUBLE,
  bytes: 8,
});
export const COLUMNS = [
  { ...column('ts', 1), type: SqlType.TIMESTAMP },
  column('v', 2),
  column('w', 3),
];
const TAGS = [column('site', 1), column('floor', 2), column('room', 3)];

/** The effect of a delete of two rows. */
export const DELETED = { kind: 'rows', verb: 'delete', rows: 2, isInEachVgroup: true } as const;

export function batchOf(rows: readonly Cell[][]): Batch {
  const columns = rows[0]!.map((first, at) => {
    const type = typeof first === 'string' ? SqlType.BINARY : SqlType.DOUBLE;
    const builder = new ColumnBuilder(rows.length, type);
    for (const cell of rows.map((row) => row[at]!))
      builder.appendValue(typeof cell === 'string' ? Buffer.from(cell) : cell, 1);
    return builder.finish();
  });
  return { rows: rows.length, columns };
}

export function rowsOf({ rows, columns }: Batch): Cell[][] {
  return Array.from({ length: rows }, (_, row) => columns.map((vector) => cellAt(vector, row)));
}

const schemaUidOf = (uid: number): number => uid - (uid % 100);

/** A page with one row of each table: the uid as its time, and the values 1 and 2. */
export function pageOf(...uids: number[]): UndoRows {
  const tables = uids.map((uid) => ({ uid, name: '', rows: 1 }));
  const batch = batchOf(uids.map((uid) => [uid, 1, 2]));
  const schemaUid = schemaUidOf(uids[0]!);
  return { kind: 'rows', version: VERSION, schemaUid, columns: COLUMNS, tables, batch } as UndoRows;
}

/** Database `d` with the change 7. A test sets the fields of the first group, and reads the second. */
export class UndoFakes {
  effect: UndoEffect = DELETED;
  /** The table that the change has named. */
  tableUid = S;
  hasDatabase = true;
  grants: UserRights['grants'];
  droppedColumns: { id: number; name: string }[] = [];
  /** The tables that exist, by uid. */
  names: Record<number, string> = { [S]: 's', [A]: 'a', [B]: 'b', [STATES]: 'states' };
  schema = { version: 1, columns: COLUMNS, tags: TAGS };
  /** By table name. */
  tags: Record<string, Cell[]> = { a: [1, 2, 3], b: [4, 5, 6] };
  /** By vgroup. The change lists 2 and 3; 4 is hidden. */
  pages: Record<number, UndoPage[]> = { 2: [pageOf(A)], 3: [pageOf(B)] };
  rollups: { sourceUid: number }[] = [];
  precision = 'ms';
  /** The WAL version that the rollup reads next in vgroup 2. */
  rollupOffset = (): number => VERSION + 1;
  /** For each write in turn, how its result differs from that of storing all rows. */
  outcomes: Partial<RowsWritten>[] = [];
  /** What each write waits for before it is stored. */
  beforeWrite = async (_set: RowSet): Promise<void> => {};

  readonly account = new Account();
  readonly writes: (RowSet & { rule: string })[] = [];
  readonly statements: string[] = [];
  isListed = true;
  sleptMs = 0;

  constructor(changed: Partial<UndoFakes> = {}) {
    Object.assign(this, changed);
  }

  undo(clause = ''): ReturnType<typeof executeUndo> {
    const text = `undo 7 ${clause}`;
    const clock = {
      monotonic: () => this.sleptMs,
      sleep: async (ms: number) => (this.sleptMs += ms),
    };
    const select = {
      mnode: this.#mnode(),
      vnodes: this.#vnodes(),
      clock,
      featureLevel: () => BUILD_LEVEL,
    };
    const write = async ({ sets: [set], ...options }) => {
      await this.beforeWrite(set);
      this.writes.push({ ...set, ...options });
      return { rows: set.batch.rows, expired: 0, refusals: [], ...this.outcomes.shift() };
    };
    const environment = { select, text, account: this.account, query: {}, writer: { write } };
    const statement = parseStatement(text, { dialect: 2 }) as Undo;
    return executeUndo(statement, { user: 'u' }, environment as UndoEnvironment);
  }

  #table(name: string): TableMeta | undefined {
    const uid = Object.keys(this.names)
      .map(Number)
      .find((one) => this.names[one] === name);
    if (uid === undefined) return undefined;
    const schemaUid = schemaUidOf(uid);
    const kind = uid === schemaUid ? 'stable' : 'child';
    return { db: 'd', name, uid, schemaUid, kind, vgId: 2, schema: this.schema } as TableMeta;
  }

  #mnode() {
    const { effect, droppedColumns, rollups, precision } = this;
    const vgroups = [{ vgId: 2 }, { vgId: 3 }];
    const database = { name: 'd', options: { precision }, vgroups, hidden: [{ vgId: 4 }], rollups };
    const undoable = {
      id: 7,
      table: { uid: this.tableUid, name: 'old' },
      schemaUid: S,
      vgIds: [2, 3],
      effect,
    };
    const tablesOf = (names: string[]) => names.map((name) => this.#table(name));
    return {
      user: async () => ({ name: 'u', privilege: 'writable', grants: this.grants }),
      database: async () => (this.hasDatabase ? database : undefined),
      tables: async (_: string, names: string[]) => tablesOf(names),
      lookUp: async (_: string, names: string[]) => ({ database, tables: tablesOf(names) }),
      execute: async (sql: string) => {
        this.statements.push(sql);
        if (sql.startsWith('create')) this.names[COPY] = 'saved';
        return { warning: 'from the mnode' };
      },
      directory: { assignTags: async () => {}, tagsChanged: async () => {} },
      feed: {
        findUndoable: async () => ({ db: 'd', undoable, droppedColumns }),
        reportUndo: async () => [],
        saveRemainders: async () => {},
        forgetUndoable: async () => (this.isListed = false),
        tableNames: async ({ tables }) => tables.map(({ uid }) => this.names[uid]),
        streamProgress: async () => ({
          offsets: [
            [3, Infinity],
            [2, this.rollupOffset()],
          ],
        }),
      },
    };
  }

  #vnodes() {
    return {
      undoSources: async () => ({ dnodeIds: [1] }),
      replicaUndoRows: async ({ vgId, position: { offset } = { offset: 0 } }) => {
        const pages = this.pages[vgId];
        if (pages === undefined) return { kind: 'none' };
        return { ...(pages[offset] ?? { kind: 'end' }), next: { offset: offset + 1 } };
      },
      query: () => Object.assign(this.#tagFrames(), { cancel: () => {} }),
      write: async (_vgId: number, _kind: string, payload: Uint8Array) => {
        for (const { kind, uid, colId, value } of decodeChanges(payload)) {
          if (kind !== 'setTag') continue;
          const at = this.schema.tags.findIndex((tag) => tag.colId === colId);
          this.tags[this.names[uid]!]![at] = value;
        }
      },
    };
  }

  async *#tagFrames(): AsyncGenerator<Uint8Array> {
    for (const [name, values] of Object.entries(this.tags))
      yield encodeBatch(batchOf([[...values, name]]));
  }
}

/** Matches an error whose detail has this text. */
export const withDetail = (text: string) => ({ detail: expect.stringContaining(text) });
