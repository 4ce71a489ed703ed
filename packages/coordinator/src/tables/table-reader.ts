/** Reads tables by name from a database of this cluster. */
import {
  ErrorCode,
  TaosError,
  decodeOwnBatch,
  exactText,
  timeArithmetic,
  vectorValue,
  type Account,
  type Batch,
  type Column,
  type F64Vector,
  type Schema,
  type StrVector,
  type TagValue,
} from '@tdnode/common';
import type { DbMeta, Fragment, TableMeta, TimeRange } from '@tdnode/contracts';
import { sameRowsEnd, sliceBatch, wholeRowsFragment } from '@tdnode/query';
import { framesOf } from '../select/read-supertables.ts';
import type { SelectEnvironment } from '../select/select.ts';

/** The most tables in a group. Pipes send a group in one call, so their protocol has this limit. */
export const GROUP_TABLES = 256;

/** A normal table, or a supertable and some of its child tables. */
export interface Group {
  readonly database: DbMeta;
  readonly layout: Schema & {
    readonly uid: number;
    readonly name: string;
    readonly isSupertable: boolean;
  };
  readonly tables: TableMeta[];
}

/** Rows of one table. */
export interface TableBatch {
  readonly table: string;
  readonly batch: Batch;
}

/** Cuts a list into parts of `GROUP_TABLES`. */
export function* inGroups<T>(items: readonly T[]): Generator<T[]> {
  for (let at = 0; at < items.length; at += GROUP_TABLES) yield items.slice(at, at + GROUP_TABLES);
}

/** Yields each run of equal table names, as the rows `[from, to)`. */
export function* tableRuns(
  names: StrVector,
  rows: number,
): Generator<{ readonly table: string; readonly from: number; readonly to: number }> {
  const keys = [names];
  for (let from = 0, to = 0; from < rows; from = to) {
    to = sameRowsEnd(keys, from, rows);
    yield { table: exactText(vectorValue(names, from) as Uint8Array), from, to };
  }
}

/** Reads the tables of one database from the vgroups' leaders. It checks no rights. */
export class TableReader {
  readonly name: string;
  readonly #environment: SelectEnvironment;
  readonly account: Account;

  constructor(name: string, environment: SelectEnvironment, account: Account) {
    this.name = name;
    this.#environment = environment;
    this.account = account;
  }

  async hasDatabase(): Promise<boolean> {
    return (await this.#environment.mnode.database(this.name)) !== undefined;
  }

  async table(name: string): Promise<TableMeta | undefined> {
    return (await this.#environment.mnode.tables(this.name, [name]))[0];
  }

  /** Yields those of the tables and supertables that exist. */
  async *groups(names: readonly string[]): AsyncGenerator<Group> {
    for (const some of inGroups(names)) {
      this.account.throwIfAborted();
      const found = await this.#environment.mnode.lookUp(this.name, some);
      if (found === undefined)
        throw new TaosError(ErrorCode.MND_INVALID_DB, undefined, {
          detail: `there is no database ${this.name}`,
        });
      const { database } = found;
      const groups = new Map<number, Group>();
      for (const table of found.tables) {
        if (table === undefined) continue;
        const { schemaUid, schema, stableName = table.name } = table;
        if (!groups.has(schemaUid))
          groups.set(schemaUid, {
            database,
            layout: {
              ...schema,
              uid: schemaUid,
              name: stableName,
              isSupertable: table.kind !== 'normal',
            },
            tables: [],
          });
        if (table.kind !== 'stable') groups.get(schemaUid)!.tables.push(table);
      }
      yield* groups.values();
    }
  }

  /** The tag values of child tables, by name. A table that its vnode does not have is left out. */
  async tags(group: Group): Promise<Map<string, TagValue[]>> {
    const tags = new Map<string, TagValue[]>();
    if (!group.layout.isSupertable) return tags;
    const values = group.layout.tags.map(
      ({ colId, type }) => ({ kind: 'tag', colId, type }) as const,
    );
    const fragment: Fragment = {
      kind: 'tags',
      ...this.#selection(group),
      outputs: [...values, { kind: 'tbname' }],
      distinct: false,
      order: 'none',
      descending: false,
      limit: undefined,
    };
    for await (const { rows, columns } of this.#run(fragment, group))
      for (const { table, from } of tableRuns(columns.at(-1) as StrVector, rows))
        tags.set(
          table,
          values.map((_, i) => vectorValue(columns[i]!, from)),
        );
    return tags;
  }

  /**
   * Yields rows table by table, in time order, as parts of a `whole` batch that the caller may free.
   * The first of `columns` is the timestamp.
   */
  async *rows(
    group: Group,
    columns: readonly Column[],
    { from, to }: TimeRange,
  ): AsyncGenerator<TableBatch & { readonly whole: Batch }> {
    const all = wholeRowsFragment(group.layout.uid, { ...group.layout, columns });
    const fragment = { ...all, ...this.#selection(group), scan: { ...all.scan, from, to } };
    for await (const batch of this.#run(fragment, group)) {
      const values = { rows: batch.rows, columns: batch.columns.slice(0, -1) };
      for (const run of tableRuns(batch.columns.at(-1) as StrVector, batch.rows))
        yield { table: run.table, batch: sliceBatch(values, run.from, run.to), whole: batch };
    }
  }

  /** By name, the first stored time of each table that has rows in a range. */
  async firstTimes(group: Group, { from, to }: TimeRange): Promise<Map<string, number>> {
    const { layout } = group;
    const all = wholeRowsFragment(layout.uid, { ...layout, columns: layout.columns.slice(0, 1) });
    const scan = { ...all.scan, from, to };
    const fragment = { ...all, ...this.#selection(group), scan, tableLimit: 1 };
    const firsts = new Map<string, number>();
    for await (const { rows, columns } of this.#run(fragment, group))
      for (const run of tableRuns(columns[1] as StrVector, rows))
        firsts.set(run.table, (columns[0] as F64Vector).data[run.from]!);
    return firsts;
  }

  /**
   * The last stored time in a supertable or normal table; -Infinity if it has no rows. If it has
   * dropped tables, the result is at least the present, since an undrop may bring their rows back.
   */
  async newestTime(name: string): Promise<number> {
    const { mnode, clock } = this.#environment;
    const dropped = await mnode.feed.droppedSince({ db: this.name, schema: name, time: 0 });
    let newest = -Infinity;
    for await (const { database, layout, tables } of this.groups([name])) {
      if (dropped.length > 0)
        newest = timeArithmetic(database.options.precision).fromMs(Math.ceil(clock.now()));
      const fragment: Fragment = {
        ...wholeRowsFragment(layout.uid, { ...layout, columns: layout.columns.slice(0, 1) }),
        ...this.#selection({ database, layout, tables }),
        filter: undefined,
        descending: true,
        tableLimit: 1,
      };
      const vgroups = database.vgroups.filter(
        ({ vgId }) => layout.isSupertable || vgId === tables[0]!.vgId,
      );
      for await (const frame of framesOf(
        fragment,
        { ...database, vgroups },
        this.#environment,
        this.account,
      )) {
        const { rows, columns } = decodeOwnBatch(frame);
        for (const time of (columns[0] as F64Vector).data.subarray(0, rows))
          newest = Math.max(newest, time);
      }
    }
    return newest;
  }

  #selection({ layout, tables }: Group): Pick<Fragment, 'tables' | 'filter' | 'memoryBudgetBytes'> {
    const { memoryBudgetBytes } = this.#environment;
    if (!layout.isSupertable)
      return { tables: { kind: 'one', uid: layout.uid }, filter: undefined, memoryBudgetBytes };
    const test = { kind: 'names', names: tables.map(({ name }) => name) } as const;
    return {
      tables: { kind: 'children', stableUid: layout.uid },
      filter: { kind: 'test', operand: { source: 'tbname' }, test },
      memoryBudgetBytes,
    };
  }

  /** Reads one vgroup at a time, since the reader may stop early. */
  async *#run(fragment: Fragment, { database, tables }: Group): AsyncGenerator<Batch> {
    for (const vgId of new Set(tables.map((table) => table.vgId))) {
      const vgroups = [...database.vgroups, ...(database.hidden ?? [])].filter(
        (vgroup) => vgroup.vgId === vgId,
      );
      if (vgroups.length === 0)
        throw new TaosError(ErrorCode.VND_INVALID_VGROUP_ID, undefined, {
          detail: `vgroup ${vgId} was created during the read`,
        });
      const listed = tables.flatMap((table) =>
        table.vgId === vgId ? { uid: table.uid, name: table.name } : [],
      );
      const frames = framesOf(fragment, { ...database, vgroups }, this.#environment, this.account, {
        tables: listed,
      });
      for await (const frame of frames) yield decodeOwnBatch(frame);
    }
  }
}
