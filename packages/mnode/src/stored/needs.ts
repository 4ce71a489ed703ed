import { SqlType, assert, mayAccess, type Column } from '@tdnode/common';
import { NO_STREAM_OWNER, type TableMeta } from '@tdnode/contracts';
import {
  SYSTEM_DATABASES,
  basicResults,
  expandedStar,
  isBasicStream,
  isTransferKind,
  listedResults,
  parseStored,
  queryOfStored,
  tablesOf,
  type CreateStream,
  type Expression,
  type FromSelect,
  type TableName,
} from '@tdnode/sql';
import { tableMeta } from '../catalog/tables.ts';
import type { SdbState } from '../sdb/state.ts';
import type { StoredEntry } from '../sdb/stored-statements.ts';

/** A column or tag that a stored statement needs. */
export interface Need {
  readonly table: TableMeta;
  readonly name: string;
  /** Identifies it in the cluster, also after a rename. */
  readonly id: string;
}

type Name = Pick<TableMeta, 'db' | 'name'>;

/** The names in a statement's text. They are kept, so that a change parses only what it concerns. */
interface Outline extends Pick<StoredEntry, 'sql' | 'sessionDb'> {
  readonly named: readonly Name[];
  readonly target: Name | undefined;
}

const outlines = new WeakMap<StoredEntry['record'], Outline>();

/** Parses the statement if this is the first call for its text. */
export function outlineOf(entry: StoredEntry): Outline {
  const { record, sql, sessionDb } = entry;
  const known = outlines.get(record);
  if (known?.sql === sql && known.sessionDb === sessionDb) return known;
  const statement = parseStored(entry);
  const select = queryOfStored(statement);
  const placed = ({ db = sessionDb ?? '', name }: Pick<TableName, 'db' | 'name'>): Name => ({
    db,
    name,
  });
  const named = select === undefined ? [] : tablesOf(select).map(placed);
  const target = statement.kind === 'createStream' ? placed(statement.table) : undefined;
  const outline = { sql, sessionDb, named, target };
  outlines.set(record, outline);
  return outline;
}

/**
 * What a stored statement's own text needs of the catalog. It follows from the text and the current
 * schemas, so it cannot become outdated, and the statements of older releases have it too.
 */
export class Needs {
  readonly entry: StoredEntry;
  /** The tables and views that it reads. */
  readonly named: readonly Name[];
  /** The result table of a continuous query. */
  readonly target: TableMeta | undefined;
  readonly #state: SdbState;
  #sources: readonly TableMeta[] | undefined;

  constructor(state: SdbState, entry: StoredEntry) {
    const { named, target } = outlineOf(entry);
    this.entry = entry;
    this.#state = state;
    this.named = named;
    this.target = target && this.tableOf(target);
  }

  /** The existing tables that it names. */
  get sources(): readonly TableMeta[] {
    return (this.#sources ??= this.named.flatMap((name) => this.#sourceOf(name) ?? []));
  }

  /** The dropped tables and views that it names. */
  get missing(): readonly Name[] {
    return this.named
      .filter((name) => (this.#sourceOf(name) ?? this.viewOf(name)) === undefined)
      .filter(({ db }) => !SYSTEM_DATABASES.includes(db));
  }

  /** Whether it names a table of this database that passes the test. */
  reads(db: string, test: (table: TableMeta) => boolean): boolean {
    return this.named.some((name) => name.db === db) && this.sources.some(test);
  }

  /** Whether it can prevent a change in a database. That ends with its owner's rights there. */
  hasClaimOn(db: string): boolean {
    const { kind, user, db: home } = this.entry;
    if (user === NO_STREAM_OWNER) return false;
    if (isTransferKind(kind)) return true;
    // The database's own views, topics and rollups serve all its readers, not only their owner.
    if (home === db && kind !== 'stream' && kind !== 'alert') return true;
    const owner = this.#state.users.get(user);
    const right = this.target?.db === db ? 'any' : 'read';
    return owner !== undefined && mayAccess(owner, { db, right });
  }

  /** Parses its select. The tree is not kept, since those of all views may not fit in memory. */
  query(): Pick<FromSelect, 'select' | 'columns'> | undefined {
    const statement = parseStored(this.entry);
    const select = queryOfStored(statement);
    const columns = statement.kind === 'createView' ? statement.columns : undefined;
    return select && { select, ...(columns && { columns }) };
  }

  /**
   * For a continuous query of `last(*)` or the like, how its results find their columns: by name or,
   * if the user has named those, by position.
   */
  get starMatching(): 'name' | 'position' | undefined {
    const { target, sources } = this;
    const items = target === undefined ? [] : this.#stream().select.branches[0]!.items;
    const call = items.find(({ expression }) => expandedStar(expression))?.expression;
    if (call?.kind !== 'call') return undefined;
    const time = target!.schema.columns.slice(1).find(({ type }) => type === SqlType.TIMESTAMP);
    // With `keepColumnName`, a result has the name of its column.
    const isKept = time?.name === sources[0]?.schema.columns[0]!.name;
    const isGenerated = time === undefined || /^_w|_$/.test(time.name);
    return isKept || isGenerated ? 'name' : 'position';
  }

  /**
   * What a continuous query needs of its result table: the columns that hold its results, and the
   * tags that it names. The table's other columns and tags were added by a user.
   */
  writes(): Need[] {
    const { target } = this;
    if (target === undefined) return [];
    const columns = this.results().map(({ column }) => column);
    const named = this.#stream().options?.tags;
    const tags = target.schema.tags.filter(({ name }) => named?.includes(name));
    return [...needsOf(target, 'column', columns), ...needsOf(target, 'tag', tags)];
  }

  /** The results of a continuous query, each with its column. Empty for `last(*)` or the like. */
  results(): { readonly expression: Expression; readonly column: Column }[] {
    const { target } = this;
    if (target === undefined || this.starMatching !== undefined) return [];
    const { select, options } = this.#stream();
    const branch = select.branches[0]!;
    const source = this.sources[0] ?? target;
    const form = { branch, options, dialect: this.entry.dialect };
    const results = isBasicStream(form, source.kind === 'stable')
      ? basicResults(branch, source.schema.tags, target.schema.columns)
      : listedResults(form, target.schema.tags);
    const { columns } = target.schema;
    return results.flatMap(({ expression }, at) => {
      const listed = options?.columns?.[at + 1];
      const column =
        listed === undefined ? columns[at + 1] : columns.find(({ name }) => name === listed);
      return column === undefined ? [] : [{ expression, column }];
    });
  }

  /** The record of the view that a name stands for. */
  viewOf({ db, name }: Name): StoredEntry['record'] | undefined {
    const { kind } = this.entry;
    if (kind !== 'view' && kind !== 'alert') return undefined;
    return this.#state.dbs.get(db)?.views.get(name);
  }

  tableOf({ db, name }: Name): TableMeta | undefined {
    const found = this.#state.dbs.get(db);
    return found && tableMeta(found, name);
  }

  /** A topic does not read a new table of its table's name. */
  #sourceOf(name: Name): TableMeta | undefined {
    const table = this.tableOf(name);
    return table?.uid === (this.entry.sourceUid ?? table?.uid) ? table : undefined;
  }

  #stream(): CreateStream {
    const statement = parseStored(this.entry);
    assert(statement.kind === 'createStream', 'only a continuous query has a result table');
    return statement;
  }
}

export function needsOf(
  table: TableMeta,
  role: 'column' | 'tag',
  columns: readonly Column[],
): Need[] {
  return columns.map(({ name, colId }) => ({
    table,
    name,
    id: `${table.schemaUid} ${role} ${colId}`,
  }));
}
