import { SqlType, TaosError, type Column, type Schema } from '@tdnode/common';
import type { TableMeta, ViewDefinition } from '@tdnode/contracts';
import {
  columnUses,
  expandViews,
  expandedStar,
  parseStored,
  queryOfStored,
  tablesOf,
  type ColumnUse,
  type Expression,
  type SelectStatement,
  type TableName,
} from '@tdnode/sql';
import { tableMeta } from '../catalog/tables.ts';
import type { SdbState } from '../sdb/state.ts';
import type { StoredEntry } from '../sdb/stored-statements.ts';

/** Their tables are the coordinator's, and are not in the catalog. */
export const SYSTEM_DATABASES: readonly string[] = [
  'information_schema',
  'performance_schema',
  'pg_catalog',
];

/** A column or tag that a stored statement needs. */
export interface Need {
  readonly table: TableMeta;
  readonly name: string;
  /** Identifies it in the cluster, also after a rename. */
  readonly id: string;
}

/** The columns and tags that a supertable or normal table is about to have. */
export interface ProposedSchema extends Pick<Schema, 'columns' | 'tags'> {
  readonly schemaUid: number;
}

/**
 * What a stored statement needs of the catalog. It follows from the text and the current schemas,
 * so it cannot become outdated, and the statements of older releases have it too.
 */
export class Needs {
  readonly entry: StoredEntry;
  /** The existing tables that it reads, also through views. */
  readonly sources: readonly TableMeta[];
  /** The dropped tables and views that it names. */
  readonly missing: readonly Pick<TableMeta, 'db' | 'name'>[];
  /** The result table of a continuous query. */
  readonly target: TableMeta | undefined;
  readonly #state: SdbState;
  readonly #select: SelectStatement | undefined;

  constructor(state: SdbState, entry: StoredEntry) {
    const statement = parseStored(entry);
    this.entry = entry;
    this.#state = state;
    const written = queryOfStored(statement);
    const named = written === undefined ? [] : tablesOf(written);
    const hasViews = named.some((name) => this.#viewOf(name));
    this.#select = hasViews ? this.#expanded(written!) : written;
    this.sources = (hasViews ? tablesOf(this.#select!) : named).flatMap(
      (name) => this.#sourceOf(name) ?? [],
    );
    this.missing = named
      .filter((name) => (this.#sourceOf(name) ?? this.#viewOf(name)) === undefined)
      .map(({ db = entry.sessionDb ?? '', name }) => ({ db, name }))
      .filter(({ db }) => !SYSTEM_DATABASES.includes(db));
    this.target = statement.kind === 'createStream' ? this.#tableOf(statement.table) : undefined;
  }

  /**
   * For a continuous query of `last(*)` or the like, how its results find their columns: by name or,
   * if the user has named those, by position.
   */
  get starMatching(): 'name' | 'position' | undefined {
    const { target, sources } = this;
    const items = target === undefined ? [] : this.#select!.branches[0]!.items;
    const call = items.find(({ expression }) => expandedStar(expression))?.expression;
    if (call?.kind !== 'call') return undefined;
    const time = target!.schema.columns.slice(1).find(({ type }) => type === SqlType.TIMESTAMP);
    // With `keepColumnName`, a result has the name of its column.
    const isKept = time?.name === sources[0]?.schema.columns[0]!.name;
    const isGenerated = time === undefined || /^_w|_$/.test(time.name);
    return isKept || isGenerated ? 'name' : 'position';
  }

  /** What each of its names stands for, now or after a change. See `columnUses`. */
  reads(proposed?: ProposedSchema): ColumnUse<Need>[] {
    if (this.#select === undefined) return [];
    const bySchema = new Map<number, ReadonlyMap<string, Need>>();
    return columnUses(this.#select, (name) => {
      const table = this.#tableOf(name);
      if (table === undefined) return undefined;
      const { schemaUid, schema } = table;
      if (!bySchema.has(schemaUid)) {
        const { columns, tags } = schemaUid === proposed?.schemaUid ? proposed : schema;
        const all = [...needsOf(table, 'column', columns), ...needsOf(table, 'tag', tags)];
        bySchema.set(schemaUid, new Map(all.map((need) => [need.name, need])));
      }
      return bySchema.get(schemaUid);
    });
  }

  /** The columns that hold its results. Those after them were added by a user. */
  writes(): Need[] {
    const { target } = this;
    const columns = this.results().map(({ column }) => column);
    return target === undefined ? [] : needsOf(target, 'column', columns);
  }

  /** The results of a continuous query, each with its column. Empty for `last(*)` or the like. */
  results(): { readonly expression: Expression; readonly column: Column }[] {
    const { target } = this;
    if (target === undefined || this.starMatching !== undefined) return [];
    const { items, partitionBy } = this.#select!.branches[0]!;
    const tags = (this.sources[0] ?? target).schema.tags.map(({ name }) => name);
    const keys = ['_wstart', ...(partitionBy.length > 0 ? ['tbname', ...tags] : [])];
    const results = items.filter(
      ({ expression }) => expression.kind !== 'column' || !keys.includes(expression.name),
    );
    const columns = target.schema.columns.slice(1, 1 + results.length);
    return columns.map((column, at) => ({ expression: results[at]!.expression, column }));
  }

  /** Views that cannot be expanded cannot be read either, so nothing is needed through them. */
  #expanded(select: SelectStatement): SelectStatement {
    try {
      return expandViews(select, this.entry.sessionDb, (db, name) => this.#viewOf({ db, name }));
    } catch (error) {
      if (error instanceof TaosError) return select;
      throw error;
    }
  }

  #viewOf({ db, name }: Pick<TableName, 'db' | 'name'>): ViewDefinition | undefined {
    const { kind, sessionDb = '' } = this.entry;
    if (kind !== 'view' && kind !== 'alert') return undefined;
    return this.#state.dbs.get(db ?? sessionDb)?.views.get(name);
  }

  /** A topic does not read a new table of its table's name. */
  #sourceOf(name: Pick<TableName, 'db' | 'name'>): TableMeta | undefined {
    const table = this.#tableOf(name);
    return table?.uid === (this.entry.sourceUid ?? table?.uid) ? table : undefined;
  }

  #tableOf({ db, name }: Pick<TableName, 'db' | 'name'>): TableMeta | undefined {
    const found = this.#state.dbs.get(db ?? this.entry.sessionDb ?? '');
    return found && tableMeta(found, name);
  }
}

function needsOf(table: TableMeta, role: 'column' | 'tag', columns: readonly Column[]): Need[] {
  return columns.map(({ name, colId }) => ({
    table,
    name,
    id: `${table.schemaUid} ${role} ${colId}`,
  }));
}
