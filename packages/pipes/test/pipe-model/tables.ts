/** Steps that create, drop, undrop and rename a plant's tables and supertables. */
import type { History } from './history.ts';
import type { Plant } from './plant.ts';
import { atPlant, insert } from './rows.ts';
import {
  columnsOf,
  literal,
  namesOf,
  newTable,
  tagsOf,
  twinOf,
  typeOf,
  type Field,
  type Named,
  type Schema,
  type Table,
} from './site.ts';

const MIN_TABLES = 2;

export function newField(history: History, kind: Field['kind']): Field {
  return {
    ...history.named(kind === 'tag' ? 'g' : 'c'),
    kind,
    isText: history.dice.oneIn(3),
    width: 0,
  };
}

export function newSchema(history: History, isSupertable: boolean): Schema {
  const kinds: Field['kind'][] = ['column', 'column', 'column'];
  if (isSupertable) kinds.push('tag', 'tag');
  return {
    ...history.named('s'),
    isSupertable,
    fields: kinds.map((kind) => newField(history, kind)),
  };
}

function definitionOf(schema: Schema): string {
  const list = (fields: Field[]): string =>
    fields.map((field) => `${field.name} ${typeOf(field)}`).join();
  const tags = schema.isSupertable ? ` tags (${list(tagsOf(schema))})` : '';
  return `(ts timestamp,${list(columnsOf(schema))})${tags}`;
}

export async function addSupertable(plant: Plant, schema: Schema): Promise<void> {
  await plant.run(`create stable ${schema.name} ${definitionOf(schema)}`);
  plant.schemas.push(schema);
  plant.sendSchema(schema);
}

/** Creates a table with some rows. */
export async function addTable(
  history: History,
  plant: Plant,
  schema: Schema,
  { id, name } = history.named('t'),
  valueOf = (tag: Field) => history.valueOf(tag),
): Promise<Table> {
  const table = newTable(id, name, schema);
  const tags = tagsOf(schema);
  for (const tag of tags) table.tags.set(tag.id, valueOf(tag));
  const using = `using ${schema.name} (${namesOf(tags).join()}) tags (${Array.from(table.tags.values(), literal).join()})`;
  await plant.run(`create table ${name} ${schema.isSupertable ? using : definitionOf(schema)}`);
  if (!plant.schemas.includes(schema)) plant.schemas.push(schema);
  plant.tables.push(table);
  plant.sendTable(table);
  history.markChanged(table);
  await insert(history, atPlant(plant, table), [0, 5, 1 + history.dice.below(10)]);
  return table;
}

export async function createTable(history: History, plant: Plant): Promise<void> {
  const { dice } = history;
  await addTable(
    history,
    plant,
    dice.oneIn(4) ? newSchema(history, false) : dice.pick(plant.supertables)!,
  );
}

export function markDropped(history: History, plant: Plant, table: Table): void {
  table.isDropped = true;
  table.isPurged = false;
  history.markChanged(table);
  // The list is in the order of the drops.
  plant.forget(table);
  plant.tables.push(table);
  if (plant.pipe.withDeletes) plant.copyOf(table).isDropped = true;
}

export function markUndropped(
  history: History,
  plant: Plant,
  table: Table,
  name = table.name,
): void {
  table.isDropped = false;
  plant.sendTable(table);
  plant.copyOf(table).isDropped = false;
  markRenamed(history, plant, table, name);
}

/** Gives a copy its original's new name, unless the centre has chosen one. */
export function follow(copy: Named, name: string, neighbours: readonly Named[]): void {
  if (copy.namedBy === 'user') return;
  const holder = neighbours.find((other) => other !== copy && other.name === name);
  if (holder !== undefined) Object.assign(holder, { name: `${name}_old`, namedBy: 'pipe' });
  Object.assign(copy, { name, namedBy: undefined });
}

function markRenamed(history: History, plant: Plant, table: Table, name: string): void {
  table.name = name;
  follow(plant.copyOf(table), plant.prefix + name, plant.centre.liveTables);
  history.markChanged(table);
}

async function drop(history: History, plant: Plant, table: Table): Promise<void> {
  const hadArrived = history.hasArrived(table, ...table.schema.fields);
  await plant.run(`drop table ${table.name}`);
  markDropped(history, plant, table);
  // It is still copied, but under which name depends on whether another table takes that first.
  if (!plant.pipe.withDeletes && !hadArrived) await history.settle();
}

export async function dropTable(history: History, plant: Plant): Promise<void> {
  if (plant.liveTables.length > MIN_TABLES)
    await drop(history, plant, history.dice.pick(plant.liveTables)!);
}

/** Undoes an earlier drop, or one that it makes itself. */
export async function undropTable(history: History, plant: Plant): Promise<void> {
  const { dice } = history;
  const isLast = (table: Table): boolean =>
    plant.tables.findLast(({ name, isDropped }) => isDropped && name === table.name) === table;
  let table = dice.pick(plant.tables.filter((one) => isLast(one) && !one.isPurged));
  if (table === undefined) {
    table = dice.pick(plant.liveTables)!;
    await plant.run(`drop table ${table.name}`);
  }
  const isTaken = table.isDropped && namesOf(plant.liveTables).includes(table.name);
  const name = isTaken || dice.oneIn(3) ? history.named('t').name : table.name;
  await plant.run(`undrop table ${table.name}${name === table.name ? '' : ` as ${name}`}`);
  markUndropped(history, plant, table, name);
}

/** Without `with deletes`, the new table continues the copy of the dropped one, whose tags it has. */
export async function createAgain(history: History, plant: Plant): Promise<void> {
  const table = history.dice.pick(plant.liveTables)!;
  const copy = plant.copyOf(table);
  if (copy.namedBy === 'user' || copy.schema.fields.some(({ namedBy }) => namedBy)) return;
  await drop(history, plant, table);
  if (history.dice.oneIn(3)) await history.settle();
  const named = { ...history.named('t'), name: table.name };
  const schema = table.schema.isSupertable
    ? table.schema
    : { ...structuredClone(table.schema), id: named.id };
  if (!plant.pipe.withDeletes) {
    copy.id = named.id;
    copy.schema.id = schema.id;
  }
  await addTable(history, plant, schema, named, ({ id }) => table.tags.get(id) ?? null);
  // Which of the two gets the copy depends on whether the next rename or undrop arrives first.
  if (!plant.pipe.withDeletes) await history.settle();
}

/** Runs three renames that exchange two names. */
export async function swap<T extends Named>(
  history: History,
  [one, other]: readonly T[],
  rename: (object: T, name: string) => Promise<void>,
): Promise<void> {
  if (one === undefined || other === undefined) return;
  const [first, second] = [one.name, other.name];
  await rename(one, history.named('x').name);
  await rename(other, first);
  await rename(one, second);
}

/** To a new name, to that of a dropped table, or in a swap. */
export async function renameTable(history: History, plant: Plant): Promise<void> {
  const { dice } = history;
  const rename = async (table: Table, name: string): Promise<void> => {
    await plant.run(`alter table ${table.name} rename to ${name}`);
    markRenamed(history, plant, table, name);
  };
  const tables = dice.shuffled(plant.liveTables);
  if (dice.oneIn(3)) return swap(history, tables, rename);
  const freed = dice.pick(namesOf(plant.tables).filter((name) => !namesOf(tables).includes(name)));
  if (freed === undefined) return rename(tables[0]!, history.named('t').name);
  // A table that first arrives under that name counts as created again.
  if (!plant.pipe.withDeletes) await history.arrive(tables[0]!);
  await rename(tables[0]!, freed);
  if (!plant.pipe.withDeletes) await history.settle();
}

function markSupertableRenamed(history: History, schema: Schema, name: string): void {
  const { centre, plants } = history;
  schema.name = name;
  history.markChanged(schema);
  if (plants.every(({ schemas }) => twinOf(schemas, schema)!.name === name))
    follow(twinOf(centre.schemas, schema)!, name, centre.supertables);
}

/** Takes the other plant's name for it, if that differs. */
export async function renameSupertable(history: History, plant: Plant): Promise<void> {
  const { dice, plants } = history;
  const rename = async (schema: Schema, name: string): Promise<void> => {
    await plant.run(`alter stable ${schema.name} rename to ${name}`);
    markSupertableRenamed(history, schema, name);
  };
  if (plants.length === 1 && dice.oneIn(3)) return swap(history, plant.supertables, rename);
  const schema = dice.pick(plant.supertables)!;
  if (plants.length > 1) await history.arrive(schema);
  const twins = plants.map(({ schemas }) => twinOf(schemas, schema)!);
  await rename(schema, (twins.find(({ name }) => name !== schema.name) ?? history.named('s')).name);
}

/** Drops a supertable for the time of `bringBack`, perhaps with a quiet point before that. */
export async function withoutSupertable(
  history: History,
  plant: Plant,
  schema: Schema,
  bringBack: string,
): Promise<void> {
  const isSeen = history.dice.oneIn(2);
  if (isSeen) await history.settle();
  await plant.run(`drop stable ${schema.name}`);
  if (isSeen) {
    const tables = plant.tablesOf(schema);
    const gone: (Schema | Table)[] = [schema, ...tables];
    if (plant.pipe.withDeletes) gone.push(...tables.map((table) => plant.copyOf(table)));
    if (plant.pipe.withDeletes && plant.prefix === '') gone.push(plant.sendSchema(schema));
    for (const object of gone) object.isDropped = true;
    await history.settle();
    for (const object of gone) object.isDropped = false;
  }
  await plant.run(bringBack);
}

export async function undropSupertable(history: History, plant: Plant): Promise<void> {
  const schema = history.dice.pick(plant.supertables)!;
  const text = `undrop stable ${schema.name}`;
  if (!history.dice.oneIn(3)) return withoutSupertable(history, plant, schema, text);
  if (history.plants.length > 1) await history.arrive(schema);
  const { name } = history.named('s');
  await withoutSupertable(history, plant, schema, `${text} as ${name}`);
  markSupertableRenamed(history, schema, name);
  for (const table of plant.tablesOf(schema))
    markRenamed(history, plant, table, `${name}_${table.name}`);
}
