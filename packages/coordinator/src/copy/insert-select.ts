/**
 * `insert into t select …`: the result is streamed into the typed write (`writeRows`), about a
 * megabyte at a time. A vnode reads each table as it is when the scan reaches it, so a query that
 * reads the written tables could see the statement's own rows. Such a query's whole result is
 * buffered first, within the query's memory limit.
 */
import {
  BATCH_BYTES,
  ErrorCode,
  MAX_COMBINED_BYTES,
  TaosError,
  cellBytes,
  decodeOwnBatch,
  encodeBatch,
  invalidOperation,
  isPostgresDialect,
  rowBytes,
  withWarnings,
  withWritesInFlight,
  type Account,
  type Batch,
  type DbOptions,
  type StopSignal,
  type TimeZone,
  type WritesInFlight,
} from '@tdnode/common';
import type { MnodeService, RowSet, Session, TableMeta } from '@tdnode/contracts';
import { QueryMemory, sliceBatch } from '@tdnode/query';
import { rightToInsert, type InsertSelect, type SelectStatement } from '@tdnode/sql';
import { mnodeFor } from '../access/user-tables.ts';
import { killable } from '../sessions/killable.ts';
import { afterProgress } from '../statements/partial-failure.ts';
import { refuseView } from '../catalog/require-table.ts';
import { targetOf } from '../catalog/write-targets.ts';
import { findExactNames } from '../catalog/exact-names.ts';
import { lookUpSelect, type LookedUpSelect } from '../select/look-up-select.ts';
import { executeSelect, type SelectEnvironment } from '../select/select.ts';
import type { RowWriter } from '../write/tables/row-writer.ts';
import { RepeatedTimes, differingRowsMessage } from './repeated-times.ts';
import { ResultMapping, TABLES_PER_WRITE } from './result-mapping.ts';
import { inserted, type Inserted } from '../write/inserted.ts';

/** A batch's memory overhead per column. */
const COLUMN_OVERHEAD_BYTES = 128;
/**
 * The next write is collected while one is stored. It is not sent meanwhile, since the order of the
 * writes decides among rows with the same time.
 */
const WRITES_IN_FLIGHT = 1;

/** The dependencies of the statement. */
export interface CopyEnvironment {
  readonly select: SelectEnvironment;
  readonly writer: Pick<RowWriter, 'write'>;
  /** The caller must abort it if the statement fails, to stop the query's fragments. */
  readonly account: Account;
}

/** Runs the statement, whose rights have been checked. Throws TaosError. */
export async function executeInsertSelect(
  statement: InsertSelect,
  session: Session & { readonly zone: TimeZone },
  environment: CopyEnvironment,
): Promise<Inserted> {
  const { select, account } = environment;
  const { table, options } = await findTarget(statement, session, select.mnode);
  const { precision } = options;
  const markExactNames = await findExactNames(statement.select, session, select.mnode);
  const query = await lookUpSelect(markExactNames(statement.select), session, select);
  const mustBuffer = readsTarget(query, table);
  const inserted: SelectStatement = { ...query.statement, isInserted: true };
  const result = await executeSelect(inserted, session, select, account);
  const sources = result.columns.map(({ type, precision: own }) => ({
    type,
    precision: own ?? result.precision,
  }));
  const { zone, dialect } = session;
  const context = { zone, dialect, precision, nowMs: select.clock.now() };
  const mapping = new ResultMapping(targetOf(table, options), statement.columns, sources, context);
  const writes = new PendingWrites(statement, table, session, environment);
  const memory = new QueryMemory(select.memoryBudgetBytes, account);
  try {
    const copies = copiesOf(result.batches, writes.maxRows, account);
    await withWritesInFlight(WRITES_IN_FLIGHT, async (inFlight) => {
      for await (const copy of mustBuffer ? await bufferAll(copies, memory, table) : copies) {
        writes.add(mapping.rowSetOf(copy.batch), copy.bytes);
        if (writes.isFull) await writes.send(inFlight);
      }
      await writes.send(inFlight);
    });
    return withWarnings(writes.result, [result.warning, writes.warning]);
  } catch (error) {
    throw afterProgress(
      error,
      `${writes.result.rows} rows were stored before the step that failed`,
    );
  }
}

/** The row sets (batches with their table names and tags) that wait for the next write. */
class PendingWrites {
  /**
   * The number of rows at which a write is sent, and also the most rows of one batch. A write can
   * thus reach nearly twice as many, which still fit a WAL record when the vnode adds the stored
   * values of their other columns.
   */
  readonly maxRows: number;
  /** The first warning that any of the writes has returned. */
  warning: string | undefined;
  readonly #statement: InsertSelect;
  readonly #table: TableMeta;
  readonly #session: Session;
  readonly #environment: CopyEnvironment;
  readonly #times = new RepeatedTimes();
  #names = new Set<string>();
  #sets: RowSet[] = [];
  #bytes = 0;
  #rows = 0;
  #acceptedRows = 0;
  #discardedRows = 0;

  constructor(
    statement: InsertSelect,
    table: TableMeta,
    session: Session,
    environment: CopyEnvironment,
  ) {
    const { columns } = table.schema;
    const widestRow = rowBytes(columns) + columns.length * cellBytes(null);
    this.maxRows = Math.floor(MAX_COMBINED_BYTES / 3 / widestRow);
    this.#statement = statement;
    this.#table = table;
    this.#session = session;
    this.#environment = environment;
  }

  get result(): Inserted {
    return inserted(this.#acceptedRows, this.#discardedRows);
  }

  get isFull(): boolean {
    return (
      this.#rows >= this.maxRows ||
      this.#bytes >= BATCH_BYTES ||
      this.#names.size >= TABLES_PER_WRITE
    );
  }

  /** Throws TaosError if a row differs from an earlier one of its table and time. */
  add(set: RowSet, bytes: number): void {
    // A statement with a rule has said what is to become of duplicates.
    if (this.#statement.rule === undefined) this.#refuseDifferingRows(set);
    this.#sets.push(set);
    this.#bytes += bytes;
    this.#rows += set.batch.rows;
    for (const { name } of set.tables) this.#names.add(name);
  }

  /** Starts the write of the row sets, and begins to collect the next. */
  async send(inFlight: WritesInFlight): Promise<void> {
    const sets = this.#sets;
    const names = this.#names;
    if (sets.length === 0) return;
    this.#sets = [];
    this.#names = new Set();
    this.#rows = 0;
    this.#bytes = 0;
    await inFlight.start(() => this.#write(sets, names));
  }

  async #write(sets: readonly RowSet[], names: ReadonlySet<string>): Promise<void> {
    if (this.#table.kind === 'stable') await this.#requireChildTables(names);
    const { writer, account } = this.#environment;
    const { rule } = this.#statement;
    const written = await writer.write(
      {
        sets,
        isPartial: false,
        countsDiscarded: true,
        nullErases: this.#session.dialect !== 2,
        rule,
      },
      this.#session,
      account,
    );
    this.warning ??= written.warning;
    this.#acceptedRows += written.rows;
    this.#discardedRows += written.discarded ?? 0;
  }

  #refuseDifferingRows(set: RowSet): void {
    const repeat = this.#times.add(set, this.#table.schema.columns[0]!.name);
    if (repeat?.differs !== true) return;
    const rules = isPostgresDialect(this.#session.dialect)
      ? 'on conflict do nothing'
      : 'insert or ignore, or insert or replace';
    throw invalidOperation('rows would become one', differingRowsMessage(repeat.table, rules));
  }

  /**
   * Checks that existing tables belong to the target supertable. The typed write would accept any
   * table of that name.
   */
  async #requireChildTables(names: ReadonlySet<string>): Promise<void> {
    const { db, name, uid } = this.#table;
    for (const found of await this.#environment.select.mnode.tables(db, [...names]))
      if (found !== undefined && (found.kind !== 'child' || found.schemaUid !== uid))
        throw invalidOperation(`table ${found.name} exists and is not a child table of ${name}`);
  }
}

/**
 * A copy of a result batch, which stays valid after the next batch is read, and its size in memory.
 */
interface Copy {
  readonly batch: Batch;
  readonly bytes: number;
}

async function* copiesOf(
  batches: AsyncGenerator<Batch> | readonly Batch[],
  maxRows: number,
  signal: StopSignal,
): AsyncGenerator<Copy> {
  const source =
    Symbol.asyncIterator in batches ? killable(batches, { signal, onEnd: () => {} }) : batches;
  for await (const batch of source) {
    for (let from = 0; from < batch.rows; from += maxRows) {
      const encoded = encodeBatch(sliceBatch(batch, from, Math.min(batch.rows, from + maxRows)));
      const bytes = encoded.length + batch.columns.length * COLUMN_OVERHEAD_BYTES;
      yield { batch: decodeOwnBatch(encoded), bytes };
    }
  }
}

/** Buffers the whole result. Throws QRY_NOT_ENOUGH_BUFFER if it exceeds the query's memory. */
async function bufferAll(
  copies: AsyncIterable<Copy>,
  memory: QueryMemory,
  { name }: TableMeta,
): Promise<Copy[]> {
  const all: Copy[] = [];
  for await (const copy of copies) {
    const refusal = memory.add(copy.bytes);
    if (refusal !== undefined)
      throw afterProgress(
        refusal,
        `the query reads ${name}, so its whole result must fit in memory`,
      );
    all.push(copy);
  }
  return all;
}

async function findTarget(
  { table: { db: named, name }, rule }: InsertSelect,
  session: Session,
  mnode: MnodeService,
): Promise<{ table: TableMeta; options: DbOptions }> {
  const db = named ?? session.db;
  if (db === undefined) throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED);
  const meta = await mnode.database(db);
  if (meta === undefined)
    throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
      detail: `there is no database '${db}'`,
    });
  const [table] = await mnodeFor(mnode, session.user, rightToInsert(rule)).tables(db, [name]);
  if (table !== undefined) return { table, options: meta.options };
  await refuseView({ db, name }, session, mnode);
  throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
    detail: `there is no table '${name}' in database '${db}'`,
  });
}

/**
 * Whether the query reads the target itself, the supertable of a target child table, or a child
 * table of a target supertable.
 */
function readsTarget({ byDatabase }: LookedUpSelect, target: TableMeta): boolean {
  const sources = byDatabase.flatMap(({ db, found }) => (db === target.db && found?.tables) || []);
  return sources.some(
    (source) =>
      source?.schemaUid === target.schemaUid &&
      (source.uid === target.uid || source.kind === 'stable' || target.kind === 'stable'),
  );
}
