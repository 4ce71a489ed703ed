/** Turns PostgreSQL's types in `create table` and `alter table` into those that TDnode stores. */
import {
  NARROW_ROW_BYTES_MAX,
  SqlType,
  rowBytes,
  ticksPerSecond,
  widthInRow,
} from '@tdnode/common';
import { nativeType, type ColumnDefinition, type Statement, type TableName } from '@tdnode/sql';
import { Targets } from '../insert/target.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';
import type { StatementHost } from './statement.ts';

type Columns = readonly ColumnDefinition[];

/** The width of `text` and `bytea`, if the row has room. */
const OPEN_WIDTH = 4096;
const WIDEST_NUMBER_BYTES = 8;
/** The bits of `float(n)` in four and in eight bytes. */
const SINGLE_BITS = 24;
const DOUBLE_BITS = 53;
const MILLISECOND_DIGITS = 3;
const MICROSECOND_DIGITS = 6;

/** Other statements are returned as they are. Rejects with TaosError. */
export async function withStoredTypes(
  statement: Statement,
  host: StatementHost,
): Promise<Statement> {
  const stored = async (table: TableName, written: Columns, usedBytes = 0): Promise<Columns> => {
    await checkPrecision(written, table, host);
    const columns = written.map((column) => ({ ...column, ...storedType(column) }));
    return withWidths(columns, usedBytes);
  };
  if (statement.kind === 'createTable')
    return { ...statement, columns: await stored(statement.table, statement.columns) };
  if (statement.kind === 'createStable' || statement.kind === 'createStream') {
    const { table, columns, tags } = statement;
    return {
      ...statement,
      ...(columns && { columns: await stored(table, columns) }),
      ...(tags && { tags: await stored(table, tags) }),
    };
  }
  if (statement.kind !== 'alterTable' || !('columns' in statement.action)) return statement;
  const { table, action } = statement;
  let usedBytes = 0;
  if (action.columns.some((column) => isOpen(storedType(column)))) {
    const { schema } = await Targets.current(table, host);
    usedBytes = rowBytes(action.kind.endsWith('Tag') ? schema.tags : schema.columns);
  }
  const columns = await stored(table, action.columns, usedBytes);
  return { ...statement, action: { ...action, columns } };
}

type ColumnType = Pick<ColumnDefinition, 'type' | 'length'>;

function storedType({ type, length }: ColumnType): ColumnType {
  if (type === 'float') {
    const bits = length ?? DOUBLE_BITS;
    return { type: bits > SINGLE_BITS ? 'double' : 'float', length: undefined };
  }
  // `varchar(n)` keeps TDnode's meaning, so that a schema is the same over every protocol.
  if (type === 'varchar' || (type === 'text' && length === undefined))
    return { type: 'binary', length };
  if (type === 'char' || type === 'character') return { type: 'nchar', length: length ?? 1 };
  return { type: nativeType(type), length };
}

function isOpen({ type, length }: ColumnType): boolean {
  return length === undefined && (type === 'binary' || type === 'varbinary');
}

/** Strings without a length share the free bytes, and leave a share for later columns. */
function withWidths(columns: Columns, usedBytes: number): Columns {
  const free = columns.reduce(
    (rest, column) => rest - mostBytes(column),
    NARROW_ROW_BYTES_MAX - usedBytes,
  );
  const shares = columns.filter(isOpen).length + 1;
  let length = OPEN_WIDTH;
  while (length > 1 && length * shares > free) length /= 2;
  return columns.map((column) => (isOpen(column) ? { ...column, length } : column));
}

function mostBytes({ type, length = WIDEST_NUMBER_BYTES }: ColumnType): number {
  return widthInRow(type === 'nchar' ? SqlType.NCHAR : SqlType.BINARY, length);
}

/** A database has one precision for all its times, and rows within one tick would become one. */
async function checkPrecision(
  columns: Columns,
  { db }: TableName,
  host: StatementHost,
): Promise<void> {
  const hasMoreDigits = ({ type, length = 0 }: ColumnType, digits: number): boolean =>
    nativeType(type) === 'timestamp' && length > digits;
  const name = db ?? host.database;
  if (name === undefined || !columns.some((one) => hasMoreDigits(one, MILLISECOND_DIGITS))) return;
  const { options } = await host.service.catalog(host.user).requireDatabase(name);
  const kept = Math.log10(ticksPerSecond(options.precision));
  const column = columns.find((one) => hasMoreDigits(one, kept));
  if (column === undefined) return;
  const needed = hasMoreDigits(column, MICROSECOND_DIGITS) ? 'ns' : 'us';
  const message = `column "${column.name}" asks for ${column.length} digits of a second, and database ${name} keeps ${kept}: use a database with precision '${needed}'`;
  throw new PostgresError(SqlState.featureNotSupported, message, { position: column.start });
}
