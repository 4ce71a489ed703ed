/**
 * A prepared INSERT at work: what its `?` are, and how bound values become rows of tables, which are made where `using` or
 * `tbname` allow it. Rows go to the vgroups as column blocks, never as SQL.
 */
import { ErrorCode, TaosError, invalidOperation, tableKey, type Precision } from '@tdnode/common';
import type { MnodeService, Session, TableMeta, VnodeService } from '@tdnode/rpc';
import {
  boundTableName,
  printStatement,
  type ChildTableEntry,
  type Literal,
  type PreparedInsert,
  type TableName,
} from '@tdnode/sql';
import { Submission, isStale, requireWriteTo } from '@tdnode/taosc';
import { MeasurementRows } from '../points/measurement-rows.ts';
import { storedFields } from '../points/stored-fields.ts';
import { RowOrder } from '../store/row-order.ts';
import { Outgoing } from '../store/send.ts';
import { bindFieldsOf, type BindFields } from './bind-fields.ts';
import { literalAt, type BoundColumn, type BoundTable } from './bound-column.ts';
import { addBoundRows } from './bound-rows.ts';

/** What inserts work with. */
export interface InsertServices {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
}

/** Child tables made by one statement. */
const TABLES_A_STATEMENT = 1000;

const nowhere = { start: 0, end: 0 };

/** One prepared INSERT of one connection; see the head of this file. */
export class PreparedInserter {
  readonly #insert: PreparedInsert;
  readonly #session: Session;
  readonly #services: InsertServices;
  /** Tables that were written to, by database and name; forgotten when a vnode knows better. */
  readonly #tables = new Map<string, TableMeta>();
  readonly #precisions = new Map<string, Precision>();

  constructor(insert: PreparedInsert, session: Session, services: InsertServices) {
    this.#insert = insert;
    this.#session = session;
    this.#services = services;
  }

  /** What the `?` are; throws where only the name of the table could tell. */
  async fields(): Promise<{ readonly fields: BindFields; readonly precision: Precision }> {
    const { table, using } = this.#insert;
    const model = using?.stable ?? table;
    if (model === undefined)
      throw invalidOperation('invalid table name', 'the columns of a table that is bound later');
    const meta = await this.#find(model);
    return {
      fields: bindFieldsOf(this.#insert, meta.schema),
      precision: await this.#precisionOf(meta.db),
    };
  }

  /** Writes what was bound; returns the number of rows. Throws TaosError. */
  async write(bound: readonly BoundTable[]): Promise<number> {
    const submission = new Submission(this.#services.vnodes);
    const failure = await this.#try(bound, submission);
    if (failure === undefined) return countOf(bound);
    if (!isStale(failure)) throw failure;
    this.#tables.clear();
    const second = await this.#try(bound, submission);
    if (second !== undefined) throw second;
    return countOf(bound);
  }

  async #try(bound: readonly BoundTable[], submission: Submission): Promise<TaosError | undefined> {
    const tables = await this.#tablesOf(bound);
    const outgoing = new Outgoing();
    const order = new RowOrder();
    const groups = new Map<string, number[]>();
    tables.forEach(({ db, schemaUid, schema }, i) => {
      const key = `${db} ${schemaUid} ${schema.version}`;
      const group = groups.get(key);
      if (group === undefined) groups.set(key, [i]);
      else group.push(i);
    });
    for (const group of groups.values()) {
      const model = tables[group[0]!]!;
      const { schema } = model;
      const precision = await this.#precisionOf(model.db);
      const { columns } = bindFieldsOf(this.#insert, schema);
      const rows = new MeasurementRows(model.name);
      rows.stored = storedFields(model);
      rows.begin();
      for (const i of group)
        addBoundRows(rows, i, bound[i]!.columns, columns, { time: schema.columns[0]!, precision });
      rows.complete();
      const places = {
        uids: Float64Array.from(tables, ({ uid }) => uid),
        vgIds: Int32Array.from(tables, ({ vgId }) => vgId),
      };
      order.arrange(rows, places, precision, new Set(), submission.storedTables);
      outgoing.add(rows, order);
    }
    return outgoing.send(submission);
  }

  /** One table each; those that are missing are made where the statement says of what. */
  async #tablesOf(bound: readonly BoundTable[]): Promise<TableMeta[]> {
    const names = bound.map(({ name }) => this.#nameOf(name));
    const databases = new Set(names.map(({ db }) => db));
    await requireWriteTo(databases, this.#session, this.#services.mnode);
    const unknown = new Map<string, number>();
    names.forEach(({ db, name }, i) => {
      const key = tableKey(db, name);
      if (!this.#tables.has(key)) unknown.set(key, i);
    });
    const missing = await this.#look([...unknown.values()].map((i) => names[i]!));
    if (missing.size > 0) {
      const model = await this.#stable();
      if (model === undefined) return absent([...missing.values()][0]!);
      const entries = [...unknown]
        .filter(([key]) => missing.has(key))
        .map(([, i]) => childTable(names[i]!, model, bound[i]!.tags));
      for (let from = 0; from < entries.length; from += TABLES_A_STATEMENT) {
        const some = entries.slice(from, from + TABLES_A_STATEMENT);
        const statement = { kind: 'createChildTables', entries: some, ...nowhere } as const;
        await this.#services.mnode.execute(printStatement(statement), this.#session);
      }
      await this.#look([...missing.values()]);
    }
    return names.map((one) => this.#tables.get(tableKey(one.db, one.name)) ?? absent(one));
  }

  /** Asks for tables; returns those that are not there. */
  async #look(names: readonly FullName[]): Promise<Map<string, FullName>> {
    const missing = new Map<string, FullName>();
    for (const db of new Set(names.map((one) => one.db))) {
      const some = names.filter((one) => one.db === db);
      const metas = await this.#services.mnode.tables(
        db,
        some.map(({ name }) => name),
      );
      some.forEach((one, i) => {
        const key = tableKey(db, one.name);
        const meta = metas[i];
        if (meta === undefined) missing.set(key, one);
        else if (meta.kind === 'stable')
          throw invalidOperation('invalid table name', `${db}.${one.name} is a supertable`);
        else this.#tables.set(key, meta);
      });
    }
    return missing;
  }

  /** Of what missing tables are made; undefined: they are not. */
  async #stable(): Promise<StableClause | undefined> {
    const { using, table } = this.#insert;
    if (using !== undefined) {
      const { stable, tagNames, tags } = using;
      return { db: stable.db ?? this.#defaultDb(), name: stable.name, tagNames, tags };
    }
    if (table === undefined) return undefined;
    const { tags } = (await this.fields()).fields;
    if (tags.length === 0) return undefined;
    const tagNames = tags.map(({ name }) => name);
    const db = table.db ?? this.#defaultDb();
    return { db, name: table.name, tagNames, tags: tags.map(() => undefined) };
  }

  #nameOf(bound: string | undefined): FullName {
    const { table, using } = this.#insert;
    if (bound === undefined && table === undefined)
      throw invalidOperation('invalid table name', 'no table is bound');
    const { db, name } = bound === undefined ? table! : boundTableName(bound);
    return { db: db ?? using?.stable.db ?? table?.db ?? this.#defaultDb(), name };
  }

  #defaultDb(): string {
    const { db } = this.#session;
    if (db === undefined) throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED);
    return db;
  }

  async #find({
    db = this.#defaultDb(),
    name,
  }: Pick<TableName, 'db' | 'name'>): Promise<TableMeta> {
    await requireWriteTo([db], this.#session, this.#services.mnode);
    const [meta] = await this.#services.mnode.tables(db, [name]);
    return meta ?? absent({ db, name });
  }

  async #precisionOf(db: string): Promise<Precision> {
    const known = this.#precisions.get(db);
    if (known !== undefined) return known;
    const { options } = (await this.#services.mnode.database(db))!; // it has this table
    this.#precisions.set(db, options.precision);
    return options.precision;
  }
}

interface FullName {
  readonly db: string;
  readonly name: string;
}

/** `using stable (names) tags (values)`; a value that is undefined is bound. */
interface StableClause extends FullName {
  readonly tagNames: readonly string[] | undefined;
  readonly tags: readonly (Literal | undefined)[];
}

function childTable(
  table: FullName,
  { db, name, tagNames, tags }: StableClause,
  bound: readonly BoundColumn[],
): ChildTableEntry {
  let next = 0;
  const tagValues = tags.map((literal): Literal => {
    if (literal !== undefined) return literal;
    const column = bound[next++];
    if (column === undefined || column.rows === 0)
      throw invalidOperation(
        'invalid parameters',
        `too few tags are bound for table ${table.name}`,
      );
    return { kind: 'literal', ...nowhere, ...literalAt(column, 0) };
  });
  return {
    ifNotExists: true,
    table: { kind: 'tableName', ...table, ...nowhere },
    stable: { kind: 'tableName', db, name, ...nowhere },
    tagNames,
    tagValues,
    ...nowhere,
  };
}

function absent({ db, name }: FullName): never {
  throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
    detail: `there is no table '${name}' in database '${db}'`,
  });
}

function countOf(bound: readonly BoundTable[]): number {
  return bound.reduce((sum, { columns }) => sum + (columns[0]?.rows ?? 0), 0);
}
