/** What users do at the centre. Each step must follow a quiet point. */
import { expect } from 'vitest';
import { add, pickFields, remove, rename, widen } from './fields.ts';
import type { History } from './history.ts';
import type { Plant } from './plant.ts';
import { backUp } from './restores.ts';
import { atCentre, atPlant, insert, updateColumn, write } from './rows.ts';
import { columnsOf, newTable, twinOf, type Named, type Schema } from './site.ts';
import { addTable, newField, swap } from './tables.ts';

export async function addOwnField(history: History, { centre }: Plant): Promise<void> {
  const [schema, { kind }] = pickFields(history, centre);
  const field = newField(history, kind);
  await add(centre, schema, field);
  if (kind === 'tag') return;
  for (const table of centre.tablesOf(schema))
    await updateColumn(history, { site: centre, table }, field);
}

export async function widenCopy(history: History, { centre }: Plant): Promise<void> {
  const [schema, field] = pickFields(history, centre);
  await widen(centre, schema, field);
}

export async function renameCopiedField(history: History, { centre }: Plant): Promise<void> {
  const [schema, field] = pickFields(history, centre);
  await rename(centre, schema, field, history.named('own').name);
  field.namedBy = 'user';
}

/** Renames a table or supertable. Two that have got names in this way may swap them. */
export async function renameCopy(history: History, { centre }: Plant): Promise<void> {
  const { dice } = history;
  const kind = dice.pick(['table', 'table', 'stable']);
  const copies: Named[] = kind === 'table' ? centre.liveTables : centre.supertables;
  const choose = async (copy: Named, name: string): Promise<void> => {
    await centre.run(`alter ${kind} ${copy.name} rename to ${name}`);
    Object.assign(copy, { name, namedBy: 'user' });
  };
  await choose(dice.pick(copies)!, history.named('own').name);
  await swap(
    history,
    copies.filter(({ namedBy }) => namedBy === 'user'),
    choose,
  );
}

/** Changes rows and tags of a copy, which only a repair undoes. */
export async function tamper(history: History, plant: Plant): Promise<void> {
  await write(history, atCentre(plant, history.dice.pick(plant.liveTables)!));
  await history.settleAndRepair();
}

async function expectConflict(history: History, plant: Plant, schema: Schema): Promise<void> {
  const checked = await history.check(plant);
  expect(checked.find(({ name }) => name === plant.nameOf(schema))?.status).toBe('differs');
  await history.untilStatus(plant, 'degraded');
}

/** The pipes must recover by themselves, without a check or a repair. */
async function expectRecovery(history: History): Promise<void> {
  for (const plant of history.plants) await history.untilStatus(plant, 'running');
  await history.settle();
}

/** Drops the copy of a table or supertable that goes on getting rows, and applies one of the remedies. */
export async function dropCopy(history: History, plant: Plant): Promise<void> {
  const { dice, centre } = history;
  const table = dice.pick(plant.liveTables)!;
  const copy = plant.copyOf(table);
  const isWhole = copy.schema.isSupertable && dice.oneIn(3);
  const object = isWhole ? `stable ${copy.schema.name}` : `table ${copy.name}`;
  const remedy = dice.pick(isWhole ? ['undrop', 'restore'] : ['undrop', 'restore', 'purge']);
  const from = remedy === 'restore' ? await backUp(centre) : '';
  await centre.run(`drop ${object}`);
  await insert(history, atPlant(plant, table));
  await expectConflict(history, plant, table.schema);
  await centre.run(`${remedy} ${object} ${from}`);
  if (remedy === 'purge') {
    centre.forget(copy);
    centre.schemas = centre.schemas.filter(
      (schema) => schema.isSupertable || schema !== copy.schema,
    );
    plant.sendTable(table);
  }
  // Neither a backup nor a purge spares the copies that the pipe has dropped.
  if (remedy !== 'undrop') for (const one of history.plants) one.giveUpDropped();
  await expectRecovery(history);
}

/** The centre has a normal table with the name that a new child table needs. */
export async function takeName(history: History, plant: Plant): Promise<void> {
  const { dice, centre } = history;
  const named = history.named('t');
  const field = { ...newField(history, 'column'), isText: false };
  const schema = { ...history.named('own'), isSupertable: false, fields: [field] };
  const own = newTable(schema.id, plant.prefix + named.name, schema);
  await centre.run(`create table ${own.name} (ts timestamp, ${field.name} smallint)`);
  await insert(history, { site: centre, table: own });
  const table = await addTable(history, plant, dice.pick(plant.supertables)!, named);
  await expectConflict(history, plant, table.schema);
  await centre.run(`alter table ${own.name} rename to ${schema.name}`);
  centre.schemas.push(schema);
  centre.tables.push({ ...own, name: schema.name });
  await expectRecovery(history);
}

/** Both ends add a column of one name, as text and as a number. */
export async function takeColumn(history: History, plant: Plant): Promise<void> {
  const { dice, centre } = history;
  const table = dice.pick(plant.liveTables)!;
  const { schema } = plant.copyOf(table);
  const field = newField(history, 'column');
  const own = { ...field, id: history.named('own').id, isText: !field.isText };
  await add(centre, schema, own);
  await add(plant, table.schema, field);
  plant.sendSchema(table.schema);
  await insert(history, atPlant(plant, table));
  await expectConflict(history, plant, table.schema);
  if (dice.oneIn(2)) await remove(centre, schema, own);
  else await rename(centre, schema, own, `own${own.id}`);
  await expectRecovery(history);
}

/** Drops a column that one plant fills. A repair brings it back. */
export async function dropCopiedColumn(history: History, plant: Plant): Promise<void> {
  const { dice, centre, plants } = history;
  const schema = dice.pick(plant.liveSchemas)!;
  const field = dice.pick(columnsOf(schema).slice(1));
  if (field === undefined || (plants.length > 1 && schema.isSupertable)) return;
  const copy = plant.sendSchema(schema);
  await remove(centre, copy, twinOf(copy.fields, field)!);
  field.isReused = false;
  await history.repair(plant, '');
}
