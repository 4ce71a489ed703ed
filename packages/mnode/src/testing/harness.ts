/** Opens an mnode on an in-memory file system, and formats results as the REST endpoint would. */
import {
  SqlType,
  TaosError,
  silentLogger,
  vectorValue,
  type Batch,
  type FileSystem,
} from '@tdnode/common';
import {
  taggedSupertable,
  type AdminResult,
  type ResultColumn,
  type Session,
  type TableMeta,
} from '@tdnode/contracts';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { defaultMnodeConfig, type MnodeConfig } from '../config.ts';
import { openMnode, type Mnode } from '../mnode.ts';
import { FakeVnodes, noImages, noJobs } from './fake-vnodes.ts';

export interface Harness {
  readonly mnode: Mnode;
  readonly vnodes: FakeVnodes;
  readonly fs: FileSystem;
  readonly clock: ManualClock;
}

export const rootSession: Session = { user: 'root', db: undefined, timezone: 'UTC', dialect: 2 };

/** Opens an mnode with two cores. Pass the same `fs` and `vnodes` to reopen one. */
export async function openHarness(
  options: {
    readonly fs?: FileSystem;
    readonly vnodes?: FakeVnodes;
    readonly clock?: ManualClock;
    readonly config?: MnodeConfig;
    readonly variables?: readonly (readonly [string, string])[];
  } = {},
): Promise<Harness> {
  const fs = options.fs ?? new MemoryFileSystem();
  const vnodes = options.vnodes ?? new FakeVnodes();
  const clock = options.clock ?? new ManualClock();
  const mnode = await openMnode({
    fs,
    dir: '/data/mnode',
    clock,
    logger: silentLogger,
    vnodes,
    commands: () => vnodes.commands,
    images: noImages,
    openJobs: noJobs,
    config: options.config ?? defaultMnodeConfig,
    dnode: { id: 1, endPoint: 'localhost:6030', cores: 2 },
    variables: () => options.variables ?? [['numOfMnodes', '3']],
  });
  return { mnode, vnodes, fs, clock };
}

/** Creates child tables as `insert … using` does, with the supertable's current tags. */
export async function ensureChildren(
  mnode: Mnode,
  [db, name]: readonly [db: string, stable: string],
  tables: Parameters<Mnode['ensureChildTables']>[2],
): Promise<TableMeta[]> {
  const meta = mnode.peekTable?.(db, name) ?? (await mnode.tables(db, [name]))[0];
  const supertable =
    meta === undefined
      ? { name, uid: 0, tagIds: [] }
      : taggedSupertable(name, meta.uid, meta.schema);
  return mnode.ensureChildTables(db, supertable, tables, rootSession);
}

/**
 * A REST response: the status, and either an error code and message or column names, types and
 * rows.
 */
export interface RestResponse {
  readonly status: 'succ' | 'error';
  readonly code?: number;
  readonly desc?: string;
  readonly head?: readonly string[];
  readonly column_meta?: readonly (readonly [string, number, number])[];
  readonly data?: readonly (readonly unknown[])[];
  readonly rows?: number;
}

/** Runs one statement and returns the result as a REST response. */
export async function responseOf(
  mnode: Mnode,
  sql: string,
  session: Session = rootSession,
): Promise<RestResponse> {
  try {
    return toResponse(await mnode.execute(sql, session));
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    return { status: 'error', code: error.code, desc: error.message };
  }
}

function toResponse(result: AdminResult): RestResponse {
  if (result.kind === 'affected') {
    const columns = result.columns ?? [{ name: 'affected_rows', type: SqlType.INT, bytes: 4 }];
    return successResponse(columns, [[result.rows]]);
  }
  return successResponse(
    result.columns,
    result.batches.flatMap((batch) => rowsOf(batch, result.columns)),
  );
}

function successResponse(
  columns: readonly ResultColumn[],
  data: readonly (readonly unknown[])[],
): RestResponse {
  return {
    status: 'succ',
    head: columns.map((column) => column.name),
    column_meta: columns.map(({ name, type, bytes }) => [name, type, bytes]),
    data,
    rows: data.length,
  };
}

const decoder = new TextDecoder();

function rowsOf(batch: Batch, columns: readonly ResultColumn[]): unknown[][] {
  return Array.from({ length: batch.rows }, (_, row) =>
    batch.columns.map((vector, i) => {
      const value = vectorValue(vector, row);
      if (columns[i]!.type === SqlType.TIMESTAMP)
        return new Date(Number(value)).toISOString().replace('T', ' ').slice(0, -1);
      return value instanceof Uint8Array ? decoder.decode(value) : value;
    }),
  );
}
