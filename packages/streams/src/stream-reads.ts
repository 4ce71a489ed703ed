/** The selects that a continuous query needs besides its own. */
import {
  Account,
  assert,
  newQueryOwner,
  ticksOfStored,
  type Batch,
  type SqlDialect,
  type TimeZone,
} from '@tdnode/common';
import type { Session, TableMeta } from '@tdnode/contracts';
import {
  build,
  conjunctsOf,
  type Comparison,
  type Expression,
  type SelectStatement,
} from '@tdnode/sql';
import {
  executeSelect,
  readScalarNumber,
  readScalarTime,
  storedTime,
  type SelectEnvironment,
} from '@tdnode/coordinator';
import { tableAt, type TaggedTable, type WindowRange } from './result-batch.ts';

/** The dialect of the statements that are generated for a continuous query, whatever its own is. */
export const GENERATED_DIALECT: SqlDialect = 2;

/** The session and cluster that a query reads with. */
export interface Reader {
  readonly session: Session & { readonly zone: TimeZone };
  readonly environment: SelectEnvironment;
}

/** One time slice of a query on the runner. */
export interface TimeSlice {
  readonly signal: AbortSignal;
  /** Called for each batch, to show that the slice is not hung. */
  readonly onProgress: () => void;
}

/** The batches of a select. Throws when `signal` is aborted, since a cancelled fragment ends like a complete one. */
export async function* readBatches(
  select: SelectStatement,
  { session, environment }: Reader,
  signal: AbortSignal,
): AsyncGenerator<Batch> {
  using account = new Account(environment.pool, newQueryOwner(session.user), signal);
  const { batches } = await executeSelect(select, session, environment, account);
  for await (const batch of batches) {
    signal.throwIfAborted();
    yield batch;
  }
  signal.throwIfAborted();
}

/** Like `readBatches`, for a select that is generated in this file. */
export function readGenerated(
  select: SelectStatement,
  { session, environment }: Reader,
  signal: AbortSignal,
): AsyncGenerator<Batch> {
  return readBatches(
    select,
    { session: { ...session, dialect: GENERATED_DIALECT }, environment },
    signal,
  );
}

/**
 * The time of the first row that the select of a continuous query reads. Its condition is the
 * user's, and so is the dialect.
 */
export function firstTime(
  select: SelectStatement,
  reader: Reader,
  signal: AbortSignal,
): Promise<number | undefined> {
  return readScalarTime(readBatches(firstTimeSelect(select), reader, signal));
}

/** Like `firstTime`, for each child table of a supertable, or `only` one. Any other source has the name ''. */
export async function firstTimesByTable(
  select: SelectStatement,
  { kind, only }: { readonly kind: TableMeta['kind']; readonly only?: string },
  reader: Reader,
  signal: AbortSignal,
): Promise<Map<string, number>> {
  if (kind !== 'stable' || only !== undefined) {
    const time = await readScalarTime(readBatches(firstTimeSelect(select, only), reader, signal));
    return new Map(time === undefined ? [] : [[only ?? '', time]]);
  }
  const first = firstTimeSelect(select);
  const branch = first.branches[0]!;
  const items = [...branch.items, build.item(build.TBNAME)];
  const each = { ...first, branches: [{ ...branch, items, partitionBy: [build.TBNAME] }] };
  const times = new Map<string, number>();
  for await (const batch of readBatches(each, reader, signal))
    for (let row = 0; row < batch.rows; row++) {
      const time = storedTime(batch.columns[0]!, row);
      if (time !== undefined) times.set(tableAt(batch, 1, row).name, time);
    }
  return times;
}

function firstTimeSelect({ branches: [branch] }: SelectStatement, only?: string): SelectStatement {
  const [source] = branch?.from ?? [];
  assert(branch !== undefined && source?.kind === 'table', 'a continuous query reads one table');
  const select = build.select([build.call('first', build.column('_c0'))], source, {
    where: branch.where,
  });
  return only === undefined ? select : withTables(select, [only]);
}

/** Restricts a select of a supertable to the child tables of exactly these names. */
export function withTables(select: SelectStatement, names: readonly string[]): SelectStatement {
  const branch = select.branches[0]!;
  const where = build.allOf([build.inTables(names), ...conjunctsOf(branch.where)]);
  return { ...select, branches: [{ ...branch, where }] };
}

/** Times by child table. Any other table has the name ''. */
type TimesByTable = Map<string, number[]>;

/** The time of each child table's last row before a range, and those of its first two after it. */
export async function timesAround(
  table: TableMeta,
  children: readonly string[],
  { from, end }: WindowRange,
  reader: Reader,
  signal: AbortSignal,
): Promise<{ readonly before: TimesByTable; readonly after: TimesByTable }> {
  const time = timeOf(table);
  const isSupertable = table.kind === 'stable';
  const read = async (item: Expression, clauses: build.Clauses): Promise<TimesByTable> => {
    const byTable = { ...clauses, partitionBy: [build.TBNAME] };
    const select = isSupertable
      ? withTables(selectFrom(table, [item, build.TBNAME], byTable), children)
      : selectFrom(table, [item], clauses);
    const times: TimesByTable = new Map();
    for await (const batch of readStandard(select, reader, signal))
      for (let row = 0; row < batch.rows; row++) {
        const found = storedTime(batch.columns[0]!, row);
        const { name } = tableAt(batch, 1, row);
        if (found !== undefined) times.set(name, [...(times.get(name) ?? []), found]);
      }
    return times;
  };
  return {
    before: await read(build.call('last', time), { where: timeIs(table, '<', from) }),
    after: await read(time, { where: timeIs(table, '>=', end), limit: build.limit(2) }),
  };
}

/** The time of the row that follows a table's first `rows` in a range. */
export function timeAfterRows(
  table: TableMeta,
  rows: number,
  range: WindowRange,
  reader: Reader,
  signal: AbortSignal,
): Promise<number | undefined> {
  const time = timeOf(table);
  const select = selectFrom(table, [time], {
    ...whereBetween(table, range),
    orderBy: [build.order(time, 'asc')],
    limit: build.limit(1, rows),
  });
  return readScalarTime(readStandard(select, reader, signal));
}

/** Like `readGenerated`, for a select that needs the limits and the order of dialect 3. */
function readStandard(
  select: SelectStatement,
  { session, environment }: Reader,
  signal: AbortSignal,
): AsyncGenerator<Batch> {
  return readBatches(select, { session: { ...session, dialect: 3 }, environment }, signal);
}

/** The time of a table's last row up to `now`. Later rows are not results. */
export function lastTime(
  table: TableMeta,
  now: number,
  reader: Reader,
  signal: AbortSignal,
): Promise<number | undefined> {
  const time = timeOf(table);
  const select = selectFrom(table, [build.call('last', time)], { where: timeIs(table, '<=', now) });
  return readScalarTime(readGenerated(select, reader, signal));
}

/** The time of a table's first row in a range. */
export function firstTimeBetween(
  table: TableMeta,
  range: WindowRange,
  reader: Reader,
  signal: AbortSignal,
): Promise<number | undefined> {
  const select = selectFrom(
    table,
    [build.call('first', timeOf(table))],
    whereBetween(table, range),
  );
  return readScalarTime(readGenerated(select, reader, signal));
}

/** The number of a table's rows in a range. */
export async function countBetween(
  table: TableMeta,
  range: WindowRange,
  reader: Reader,
  signal: AbortSignal,
): Promise<number> {
  const select = selectFrom(table, [build.COUNT_ALL], whereBetween(table, range));
  return (await readScalarNumber(readGenerated(select, reader, signal))) ?? 0;
}

/** Builds a select of these columns in a time range. For a supertable it also returns `tbname`. */
export function rowsBetween(
  table: TableMeta,
  columns: readonly { readonly name: string }[],
  range: WindowRange,
): SelectStatement {
  const items = build.columns(columns);
  if (table.kind === 'stable') items.push(build.TBNAME);
  return selectFrom(table, items, whereBetween(table, range));
}

function whereBetween(table: TableMeta, { from, end }: WindowRange): build.Clauses {
  return { where: build.allOf([timeIs(table, '>=', from), timeIs(table, '<', end)]) };
}

function timeIs(table: TableMeta, op: Comparison, time: number): Expression {
  return build.binary(timeOf(table), op, build.integer(ticksOfStored(time)));
}

/** Streams all child tables of a supertable with their values of these tags, a batch at a time. */
export async function* readTags(
  supertable: TableMeta,
  tags: readonly { readonly name: string }[],
  reader: Reader,
  signal: AbortSignal,
): AsyncGenerator<TaggedTable[]> {
  const select = selectFrom(supertable, [build.TBNAME, ...build.columns(tags)]);
  for await (const batch of readGenerated(select, reader, signal))
    yield Array.from({ length: batch.rows }, (_, row) => tableAt(batch, 0, row));
}

function timeOf({ schema }: TableMeta): Expression {
  return build.column(schema.columns[0]!.name);
}

function selectFrom(
  table: TableMeta,
  items: readonly Expression[],
  clauses?: build.Clauses,
): SelectStatement {
  return build.select(items, build.table(table), clauses);
}
