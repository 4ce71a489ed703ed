/**
 * Computes the digest of a read view: the hashes by which `check database` compares replicas. It
 * runs as a stream that yields between small steps.
 *
 * The digest covers what queries can see: current schemas, live tables, their current tags, and
 * their rows after duplicates and deletes are resolved. It does not depend on tids, dropped
 * columns, or which rows have been flushed.
 */
import { encode } from '@tdnode/codec';
import {
  ErrorCode,
  TaosError,
  isDiskWaitDue,
  prefetchedInGroups,
  type TablePrefetch,
  ValueHash,
  isStateTableName,
  type Clock,
  type Column,
} from '@tdnode/common';
import { replicaDigest, type DigestRequest, type ReplicaDigest } from '@tdnode/contracts';
import type { CursorSpec } from '@tdnode/tsdb';
import { findTag } from '../meta/tag-codec.ts';
import type { ReadView, ReadViews, SchemaView } from './read-views.ts';

/** Values hashed between two yield points. */
const STEP_VALUES = 16_384;
/** Cost of opening a table or hashing a schema, in values. */
const TABLE_COST = 128;
/** How often an empty batch tells the coordinator that the scan is alive. */
const PROGRESS_MS = 1000;

const encoder = new TextEncoder();

/**
 * Serves a digest request. Throws CorruptionError for a damaged file, and VND_NOT_SYNCED if there
 * is no view of that version.
 */
export function* runDigest(
  views: ReadViews,
  { version }: Pick<DigestRequest, 'version'>,
  clock: Clock,
): Generator<Uint8Array | undefined> {
  const view = views.take(version);
  if (view === undefined)
    throw new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
      detail: `the replica no longer has its state at version ${version}`,
    });
  try {
    const scan = new DigestScan(view);
    let reportedAt = clock.monotonic();
    let work = 0;
    for (const values of scan.run()) {
      work += values;
      if (work < STEP_VALUES && !isDiskWaitDue()) continue;
      work = 0;
      if (clock.monotonic() - reportedAt >= PROGRESS_MS) {
        reportedAt = clock.monotonic();
        yield new Uint8Array(0);
      }
      yield undefined;
    }
    yield encode(replicaDigest, scan.digest);
  } finally {
    view.store.close();
  }
}

/** One pass over a view. */
export class DigestScan {
  /** The rows so far that are older than their schema's `keptFrom`. */
  expiredRows = 0;
  /** The rows so far that are states of rollups. */
  stateRows = 0;
  readonly #view: ReadView;
  readonly #keptFrom: ReadonlyMap<number, number>;
  readonly #schemaHash = new ValueHash();
  readonly #tableHash = new ValueHash();
  readonly #rowHash = new ValueHash();
  /** Hash of the current schema or table, before it is added to one of the three hashes above. */
  readonly #member = new ValueHash();
  /** One per column of the current table, so that block boundaries do not matter. */
  readonly #columns: ValueHash[] = [];
  #rows = 0;

  /** `keptFrom` has stored timestamps by schema uid. */
  constructor(view: ReadView, keptFrom: ReadonlyMap<number, number> = new Map()) {
    this.#keptFrom = keptFrom;
    this.#view = view;
  }

  /** Complete once `run` has ended. */
  get digest(): ReplicaDigest {
    return {
      tables: this.#view.tables.size,
      rows: this.#rows,
      schemaHash: this.#schemaHash.value,
      tableHash: this.#tableHash.value,
      rowHash: this.#rowHash.value,
    };
  }

  /** Yields the work done since the last yield, in values. */
  *run(): Generator<number> {
    const { schemas, tables } = this.#view;
    const specs = new Map<number, CursorSpec>();
    for (const [number, schema] of schemas) {
      this.#addSchema(schema);
      specs.set(number, allRows(schema.schema.columns));
      yield TABLE_COST + schema.schema.columns.length;
    }
    for (const tid of prefetchedInGroups(this.#tids(), (group) => this.#prefetch(group, specs))) {
      if (tid === undefined) {
        yield 0;
        continue;
      }
      const schema = schemas.get(tables.schema(tid))!;
      this.#addTable(tid, schema);
      const rowsBefore = this.#rows;
      yield* this.#addRows(tid, specs.get(tables.schema(tid))!, this.#keptFrom.get(schema.uid));
      if (isStateTableName(schema.name)) this.stateRows += this.#rows - rowsBefore;
    }
  }

  *#tids(): Generator<number> {
    const { tables } = this.#view;
    for (let tid = 1; tid < tables.end; tid++) if (tables.has(tid)) yield tid;
  }

  /** `specs` are by the number of the schema. */
  #prefetch(tids: readonly number[], specs: ReadonlyMap<number, CursorSpec>): TablePrefetch[] {
    const { tables, store } = this.#view;
    const used = new Set(tids.map((tid) => specs.get(tables.schema(tid))!));
    // Prefetch with the columns of the widest schema, so that each block counts as read whole.
    const widest = [...used].reduce((a, b) => (b.colIds.length > a.colIds.length ? b : a));
    const prefetch = store.prefetch(Uint32Array.from(tids), widest, 'all');
    return prefetch === undefined ? [] : [prefetch];
  }

  #addSchema({ uid, name, schema }: SchemaView): void {
    const hash = this.#startMember(uid);
    hash.addBytes(encoder.encode(name));
    hash.addNumber(schema.version);
    hash.addNumber(schema.columns.length);
    for (const column of [...schema.columns, ...schema.tags]) {
      hash.addBytes(encoder.encode(column.name));
      hash.addNumber(column.colId);
      hash.addNumber(column.type);
      hash.addNumber(column.bytes);
    }
    this.#schemaHash.addMember(hash);
  }

  #addTable(tid: number, { uid, schema }: SchemaView): void {
    const { tables } = this.#view;
    const hash = this.#startMember(tables.uid(tid));
    hash.addBytes(tables.name(tid));
    hash.addNumber(uid);
    const tags = tables.tags(tid);
    for (const { colId } of schema.tags) hash.addTag(findTag(tags, colId));
    this.#tableHash.addMember(hash);
  }

  *#addRows(tid: number, spec: CursorSpec, keptFrom = -Infinity): Generator<number> {
    const columns = this.#columns;
    const count = spec.colIds.length + 1;
    for (let i = 0; i < count; i++) (columns[i] ??= new ValueHash()).reset();
    const rowsBefore = this.#rows;
    const cursor = this.#view.store.cursor(tid, spec);
    try {
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const { rows } = block;
        this.#rows += rows;
        const times = block.ts();
        for (let i = 0; i < rows && times[i]! < keptFrom; i++) this.expiredRows++;
        columns[0]!.addNumbers(times, rows);
        for (let i = 1; i < count; i++) {
          const vector = block.column(i - 1);
          columns[i]!.addVector(vector, rows);
          yield vector.kind === 'str' ? rows + (vector.offsets[rows]! >>> 2) : rows;
        }
      }
    } finally {
      cursor.close();
    }
    if (this.#rows > rowsBefore) {
      const hash = this.#startMember(this.#view.tables.uid(tid));
      for (let i = 0; i < count; i++) hash.addHash(columns[i]!);
      this.#rowHash.addMember(hash);
    }
    yield TABLE_COST + count;
  }

  #startMember(uid: number): ValueHash {
    this.#member.reset();
    this.#member.addNumber(uid);
    return this.#member;
  }
}

function allRows([, ...columns]: readonly Column[]): CursorSpec {
  return {
    colIds: columns.map(({ colId }) => colId),
    types: columns.map(({ type }) => type),
    from: -Infinity,
    to: Infinity,
    descending: false,
  };
}
