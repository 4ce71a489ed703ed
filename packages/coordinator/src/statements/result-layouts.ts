/** The columns that clients of TDengine 3 expect of the results that are not selected from a system table. */
import { SqlType, traitsOf, type Batch, type SqlDialect, type Vector } from '@tdnode/common';
import { stringVector } from '@tdnode/query';
import { printStatement, type ShowWhat, type Statement } from '@tdnode/sql';
import type { RequestContext, SqlResult } from '../sql-service.ts';

interface Layout {
  /** The names of the leading columns. */
  readonly names: readonly string[];
  /** If set, the other columns are replaced with these, whose values are empty strings. */
  readonly rest?: readonly string[];
}

/** A list of the current database, one of a named database, or another statement. */
type Subject = ShowWhat | `db.${ShowWhat}` | 'describe' | 'select 1';
type Layouts = Readonly<Partial<Record<Subject, Layout>>>;

const DEFINITION = ['field', 'type', 'length', 'note'];

/** In TDengine 3's response format, the names by which its connectors look columns up. */
const FORMAT_3: Layouts = {
  'db.stables': { names: ['stable_name'] },
  describe: { names: DEFINITION },
  'select 1': { names: ['1'] },
};

/**
 * The layouts of dialect 3.3. Its lists of tables are relabelled here, because selecting them from
 * a system table would hold all tables in memory, and there may be millions.
 */
const RECORDED: Layouts = {
  'child tables': { names: ['table_name'], rest: [] },
  databases: { names: ['name'], rest: [] },
  // The three columns on compression stay empty, because TDnode chooses codecs per block.
  describe: { names: DEFINITION, rest: ['encode', 'compress', 'level'] },
  'normal tables': { names: ['table_name'], rest: [] },
  stables: { names: ['stable_name'], rest: [] },
  tables: { names: ['table_name'], rest: [] },
};

/**
 * Whether a client expects `show` to have the columns of TDengine 3.3.6. A client that reads the
 * response format of 2.1 expects the columns of 2.1, even in dialect 3.3.
 */
export function expectsRecordedLists(dialect: SqlDialect, context: RequestContext): boolean {
  return traitsOf(dialect).hasRecordedCatalog && context.responseFormat !== 2;
}

/** The result of a statement with the columns that its client expects. */
export function inClientLayout(
  statement: Statement,
  result: SqlResult,
  dialect: SqlDialect,
  context: RequestContext,
): SqlResult {
  const isRecorded = expectsRecordedLists(dialect, context);
  if (result.kind !== 'rows' || (!isRecorded && context.responseFormat !== 3)) return result;
  const layout = layoutOf(statement, isRecorded ? RECORDED : FORMAT_3);
  if (layout === undefined) return result;
  const { names, rest } = layout;
  const named = result.columns.map((column, i) => ({ ...column, name: names[i] ?? column.name }));
  // A result that is streamed comes from a select, which has listed its columns.
  if (rest === undefined || Symbol.asyncIterator in result.batches)
    return { ...result, columns: named };
  const added = rest.map((name) => ({ name, type: SqlType.BINARY, bytes: 1 }));
  const batches = result.batches.map(({ rows, columns }): Batch => {
    const empty = added.map(() => emptyStrings(rows));
    return { rows, columns: [...columns.slice(0, names.length), ...empty] };
  });
  return { ...result, columns: [...named.slice(0, names.length), ...added], batches };
}

function emptyStrings(rows: number): Vector {
  const values = Array.from({ length: rows }, () => new Uint8Array(0));
  return stringVector(values, rows);
}

function layoutOf(statement: Statement, layouts: Layouts): Layout | undefined {
  if (statement.kind === 'describe') return layouts.describe;
  if (statement.kind === 'show') {
    const { what, db } = statement;
    return (db === undefined ? undefined : layouts[`db.${what}`]) ?? layouts[what];
  }
  if (statement.kind !== 'select') return undefined;
  const { from, items } = statement.branches[0]!;
  const mayBePing = from.length === 0 && items[0]!.text === '1';
  return mayBePing && printStatement(statement) === 'select 1' ? layouts['select 1'] : undefined;
}
