/**
 * The operations that clients of the model test run. To cover a new statement, add an entry to
 * `OPERATIONS`.
 */
import { pause, type Weighted } from '@tdnode/testkit';
import type { Client } from './client.ts';
import { expectModel } from './compare.ts';
import { deleteByValue, updateRows, widenColumn } from './corrections.ts';
import {
  AGE_DAYS,
  FIELD_TYPES,
  Field,
  Register,
  Supertable,
  Table,
  usable,
  type Database,
  type Row,
  type Value,
  type Write,
} from './model.ts';
import { renameDatabase, renameSupertable, renameTable } from './renames.ts';

/** Sends statements about a usable supertable and records their outcome in the model. */
export interface Operation extends Weighted {
  readonly name: string;
  /** Resolves with whether it was acknowledged; undefined if there was nothing to do. */
  readonly run: (client: Client, supertable: Supertable) => Promise<boolean | undefined>;
}

/** Usable tables per client and supertable, and added columns or tags per supertable. */
const MAX_TABLES = 6;
const MAX_FIELDS = 4;
/** Per database. */
const MAX_VGROUPS = 5;
/** Some rows carry this many bytes, so that memtables are flushed. */
const PAD_BYTES = 4000;
/** The first removes old rows; none removes recent ones. */
const KEEP_DAYS = [AGE_DAYS.old / 2, 100, 200, 300] as const;

/** Each client picks from these by weight. */
export const OPERATIONS: readonly Operation[] = [
  {
    name: 'insert',
    weight: 300,
    run: (client, st) => insert(client, st, client.dice.subset(ownTables(client, st))),
  },
  { name: 'insert using', weight: 200, run: insertUsing },
  { name: 'create table', weight: 30, run: createTable },
  { name: 'drop table', weight: 60, run: dropTable },
  { name: 'set tag', weight: 80, run: setTag },
  { name: 'add tag', weight: 50, run: (client, st) => addField(client, st, 'tag') },
  { name: 'drop tag', weight: 40, run: (client, st) => dropField(client, st, 'tag') },
  { name: 'change tags beside inserts', weight: 60, run: changeTagsBesideInserts },
  { name: 'add column', weight: 40, run: (client, st) => addField(client, st, 'column') },
  { name: 'drop column', weight: 30, run: (client, st) => dropField(client, st, 'column') },
  { name: 'delete', weight: 60, run: deleteRows },
  {
    name: 'delete by value',
    weight: 40,
    run: (client, st) => deleteByValue(client, st, ownTables(client, st)),
  },
  {
    name: 'update',
    weight: 100,
    run: (client, st) => updateRows(client, st, ownTables(client, st)),
  },
  { name: 'widen column', weight: 40, run: widenColumn },
  {
    name: 'rename table',
    weight: 80,
    run: (client, st) => renameTable(client, st, ownTables(client, st)),
  },
  { name: 'rename supertable', weight: 30, run: renameSupertable },
  { name: 'rename database', weight: 10, run: renameDatabase },
  { name: 'alter keep', weight: 10, run: alterKeep },
  { name: 'replace supertable', weight: 2, run: replaceSupertable },
  { name: 'drop and undrop', weight: 30, run: dropAndUndrop },
  { name: 'split', weight: 6, run: splitVgroup },
  {
    name: 'backup',
    weight: 3,
    run: (client, { db }) => client.execute(`backup database ${db.name}`),
  },
  { name: 'read', weight: 30, run: read },
];

/** Creates a supertable and resolves with whether that was acknowledged. */
export async function createSupertable(client: Client, db: Database): Promise<boolean> {
  const st = new Supertable(db, client.model.nextId());
  db.supertables.push(st);
  await st.create(
    client.execute(
      `create table ${st.path} (ts timestamp, v int, n int, pad binary(${PAD_BYTES})) tags (g int)`,
    ),
  );
  return st.isUsable;
}

/** The client's usable tables of a supertable. */
export function ownTables({ id }: Client, st: Supertable): Table[] {
  return usable(st.tables).filter(({ owner }) => owner === id);
}

/** Writes new rows, and overwrites some, in one statement. `using` follows the name of the first table. */
export async function insert(
  client: Client,
  st: Supertable,
  tables: readonly Table[],
  using = '',
): Promise<boolean | undefined> {
  if (tables.length === 0) return undefined;
  const { dice, model } = client;
  const written: [Register<Row | undefined>, Row, Write][] = [];
  const statement = model.nextId();
  const pad = dice.oneIn(4) ? 'x'.repeat(PAD_BYTES) : null;
  const clauses = tables.map((table, i) => {
    const columns = dice.subset(usable(st.columns));
    const age = dice.oneIn(8) && !st.db.mayExpire && !st.mayExpire ? 'old' : 'recent';
    const times = Array.from({ length: 1 + dice.below(8) }, () =>
      model.timestamp(client.id, age, model.nextId()),
    );
    const overwritten = dice.pick([...table.rows.keys()]);
    if (overwritten !== undefined && !model.isOld(overwritten)) times.push(overwritten);
    const values = times.map((ts) => {
      const row = { id: model.nextId(), columns, updates: { least: 0, most: 0 } };
      if (!table.rows.has(ts)) table.rows.set(ts, new Register<Row | undefined>(undefined));
      const write = { supertable: st, table, ts, id: row.id, statement, isCertain: false };
      model.writes.push(write);
      written.push([table.rows.get(ts)!, row, write]);
      return literals([ts, row.id, 0, pad, ...columns.map((column) => column.valueAt(row.id))]);
    });
    const names = ['ts', 'v', 'n', 'pad', ...columns.map(({ name }) => name)].join();
    return `${st.db.name}.${table.name} ${i === 0 ? using : ''} (${names}) values ${values.join('')}`;
  });
  const isAcknowledged = await client.execute(`insert into ${clauses.join(' ')}`);
  for (const [register, row, write] of written) {
    write.isCertain = isAcknowledged && st.db.isDurable;
    register.write(row, write.isCertain);
  }
  return isAcknowledged;
}

/** Adds a table to the model, and returns it with the `using` clause that creates it. */
function newTable(client: Client, st: Supertable): [Table, string] {
  const id = client.model.nextId();
  const table = new Table(client.id, id);
  st.tables.push(table);
  const tags = usable(st.tags).filter(() => !client.dice.oneIn(4));
  for (const tag of tags) table.tags.set(tag, new Register(tag.valueAt(id)));
  const names = ['g', ...tags.map(({ name }) => name)].join();
  const values = literals([client.id, ...tags.map((tag) => tag.valueAt(id))]);
  return [table, `using ${st.path} (${names}) tags ${values}`];
}

async function insertUsing(client: Client, st: Supertable): Promise<boolean | undefined> {
  const others = ownTables(client, st);
  if (others.length >= MAX_TABLES) return undefined;
  const [table, using] = newTable(client, st);
  const statement = insert(client, st, [table, ...client.dice.subset(others)], using);
  await table.create(statement.then(Boolean));
  return table.isUsable;
}

/** Creates tables by inserts while a tag is dropped and another is added. Separate clients seldom hit that window. */
async function changeTagsBesideInserts(
  client: Client,
  st: Supertable,
): Promise<boolean | undefined> {
  if (ownTables(client, st).length >= MAX_TABLES) return undefined;
  const inserts = [0, 1, 2].map(async () => {
    const [table, using] = newTable(client, st);
    await pause(client.dice.below(10));
    await table.create(insert(client, st, [table], using).then(Boolean));
  });
  const changeTags = async (): Promise<boolean | undefined> => {
    const isDropped = await dropField(client, st, 'tag');
    return (await addField(client, st, 'tag')) ?? isDropped;
  };
  const [isAcknowledged] = await Promise.all([changeTags(), ...inserts]);
  return isAcknowledged;
}

async function createTable(client: Client, st: Supertable): Promise<boolean | undefined> {
  if (ownTables(client, st).length >= MAX_TABLES) return undefined;
  const [table, using] = newTable(client, st);
  await table.create(client.execute(`create table ${st.db.name}.${table.name} ${using}`));
  return table.isUsable;
}

async function dropTable(client: Client, st: Supertable): Promise<boolean | undefined> {
  const table = client.dice.pick(ownTables(client, st));
  if (table === undefined) return undefined;
  const statement = client.execute(`drop table ${st.db.name}.${table.name}`);
  await table.drop(statement);
  return statement;
}

/** The table comes back under a new name, so that statements that arrive late cannot drop it again. */
async function dropAndUndrop(client: Client, st: Supertable): Promise<boolean | undefined> {
  const table = client.dice.pick(ownTables(client, st));
  if (table === undefined) return undefined;
  const path = `${st.db.name}.${table.name}`;
  const dropping = client.execute(`drop table ${path}`);
  await table.drop(dropping);
  if (!(await dropping)) return false;
  const renamed = new Table(client.id, client.model.nextId());
  for (const [tag, value] of table.tags) renamed.tags.set(tag, value);
  for (const [ts, row] of table.rows) renamed.rows.set(ts, row);
  st.tables.push(renamed);
  await renamed.create(client.execute(`undrop table ${path} as ${renamed.name}`));
  return renamed.isUsable;
}

async function splitVgroup(client: Client, { db }: Supertable): Promise<boolean | undefined> {
  const vgroups = (await client.query(`show ${db.name}.vgroups`)) ?? [];
  const [vgId] = client.dice.pick(vgroups.filter(([, tables]) => Number(tables) > 1)) ?? [];
  if (vgId === undefined || vgroups.length >= MAX_VGROUPS) return undefined;
  return client.execute(`split vgroup ${Number(vgId)}`);
}

async function setTag(client: Client, st: Supertable): Promise<boolean | undefined> {
  const table = client.dice.pick(ownTables(client, st));
  const tag = client.dice.pick(usable(st.tags));
  if (table === undefined || tag === undefined) return undefined;
  const value = client.dice.oneIn(8) ? null : tag.valueAt(client.model.nextId());
  const isAcknowledged = await client.execute(
    `alter table ${st.db.name}.${table.name} set tag ${tag.name} = ${literal(value)}`,
  );
  if (!table.tags.has(tag)) table.tags.set(tag, new Register<Value>(null));
  table.tags.get(tag)!.write(value, isAcknowledged && st.db.isDurable);
  return isAcknowledged;
}

async function addField(
  client: Client,
  st: Supertable,
  kind: 'tag' | 'column',
): Promise<boolean | undefined> {
  const fields = kind === 'tag' ? st.tags : st.columns;
  if (usable(fields).length >= MAX_FIELDS) return undefined;
  const field = new Field(kind, client.model.nextId(), client.dice.pick(FIELD_TYPES)!);
  fields.push(field);
  await field.create(
    client.execute(`alter table ${st.path} add ${kind} ${field.name} ${field.type}`),
  );
  return field.isUsable;
}

async function dropField(
  client: Client,
  st: Supertable,
  kind: 'tag' | 'column',
): Promise<boolean | undefined> {
  const field = client.dice.pick(usable(kind === 'tag' ? st.tags : st.columns));
  if (field === undefined) return undefined;
  const statement = client.execute(`alter table ${st.path} drop ${kind} ${field.name}`);
  await field.drop(statement);
  return statement;
}

/** Deletes a range that ends at an existing row, so a delete that arrives late cannot affect rows that are new by then. */
async function deleteRows(client: Client, st: Supertable): Promise<boolean | undefined> {
  const { dice, model } = client;
  const table = dice.pick(ownTables(client, st));
  const to = dice.pick([...(table?.rows.keys() ?? [])]);
  if (table === undefined || to === undefined) return undefined;
  const earliest = model.timestamp(client.id, model.isOld(to) ? 'old' : 'recent', 0);
  const from = Math.max(earliest, to - dice.below(2000));
  const isWide = dice.oneIn(4);
  const target = isWide ? st.path : `${st.db.name}.${table.name}`;
  const isAcknowledged = await client.execute(
    `delete from ${target} where ts between ${from} and ${to}`,
  );
  for (const { rows } of isWide ? st.tables.filter(({ owner }) => owner === client.id) : [table])
    for (const [ts, row] of rows) {
      if (ts < from || ts > to) continue;
      row.write(undefined, isAcknowledged && st.db.isDurable);
      model.deleted.add(ts);
    }
  return isAcknowledged;
}

async function alterKeep(client: Client, st: Supertable): Promise<boolean> {
  const days = client.dice.pick(KEEP_DAYS)!;
  const isDatabase = client.dice.oneIn(4);
  if (days < AGE_DAYS.old) (isDatabase ? st.db : st).mayExpire = true;
  return client.execute(
    isDatabase
      ? `alter database ${st.db.name} keep ${days}`
      : `alter stable ${st.path} keep ${days}`,
  );
}

/** Creates a supertable first and then drops the oldest, so that the database always has a usable one. */
async function replaceSupertable(client: Client, { db }: Supertable): Promise<boolean> {
  if (!(await createSupertable(client, db))) return false;
  const oldest = usable(db.supertables)[0]!;
  const statement = client.execute(`drop stable ${oldest.path}`);
  await oldest.drop(statement);
  return statement;
}

async function read(client: Client, st: Supertable): Promise<boolean> {
  await expectModel(client, st);
  return true;
}

function literal(value: Value): string {
  return typeof value === 'string' ? `'${value}'` : String(value);
}

function literals(values: readonly Value[]): string {
  return `(${values.map(literal).join()})`;
}
