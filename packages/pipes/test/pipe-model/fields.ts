/** Steps that change a plant's columns and tags. */
import type { History } from './history.ts';
import type { Plant } from './plant.ts';
import { atPlant, insert } from './rows.ts';
import {
  FIELD_KINDS,
  MAX_WIDTH,
  twinOf,
  typeOf,
  type Field,
  type Schema,
  type Site,
} from './site.ts';
import { follow, newField, swap } from './tables.ts';

/** A schema, and its columns or its tags in random order. */
export function pickFields({ dice }: History, site: Site): [Schema, Field, ...Field[]] {
  const schema = dice.pick(site.liveSchemas)!;
  const kind = schema.isSupertable ? dice.pick(FIELD_KINDS) : 'column';
  const [first, ...others] = dice.shuffled(
    schema.fields.filter((field) => field.kind === kind && field.name !== 'plant'),
  );
  return [schema, first!, ...others];
}

/** The fields of all plants that fill the same one at the centre. */
export function originalsOf({ plants }: History, schema: Schema, field: Field): Field[] {
  return plants.flatMap(
    ({ schemas }) => twinOf(twinOf(schemas, schema)?.fields ?? [], field) ?? [],
  );
}

export async function add(site: Site, schema: Schema, field: Field): Promise<void> {
  await site.run(
    `alter table ${site.nameOf(schema)} add ${field.kind} ${field.name} ${typeOf(field)}`,
  );
  schema.fields.push(field);
}

export async function remove(site: Site, schema: Schema, field: Field): Promise<void> {
  await site.run(`alter table ${site.nameOf(schema)} drop ${field.kind} ${field.name}`);
  schema.fields = schema.fields.filter((other) => other !== field);
  for (const { tags, rows } of site.tables.filter((table) => table.schema === schema))
    for (const cells of [tags, ...rows.values()]) cells.delete(field.id);
}

export async function rename(
  site: Site,
  schema: Schema,
  field: Field,
  name: string,
): Promise<void> {
  await site.run(
    `alter table ${site.nameOf(schema)} rename ${field.kind} ${field.name} to ${name}`,
  );
  field.name = name;
}

export async function widen(site: Site, schema: Schema, field: Field): Promise<void> {
  if (field.width === MAX_WIDTH || (field.kind === 'tag' && !field.isText)) return;
  field.width++;
  await site.run(
    `alter table ${site.nameOf(schema)} modify ${field.kind} ${field.name} ${typeOf(field)}`,
  );
}

/** Sends a changed field, mostly with some rows. */
async function use(history: History, plant: Plant, schema: Schema, field: Field): Promise<void> {
  plant.sendSchema(schema);
  history.markChanged(field);
  const table = history.dice.pick(plant.tablesOf(schema));
  if (table !== undefined && !history.dice.oneIn(3)) await insert(history, atPlant(plant, table));
}

export async function addField(history: History, plant: Plant): Promise<void> {
  const [schema, { kind }] = pickFields(history, plant);
  const field = newField(history, kind);
  await add(plant, schema, field);
  await use(history, plant, schema, field);
}

export async function widenField(history: History, plant: Plant): Promise<void> {
  const [schema, field] = pickFields(history, plant);
  await widen(plant, schema, field);
  await use(history, plant, schema, field);
}

async function renameAtPlant(
  history: History,
  plant: Plant,
  [schema, field]: [Schema, Field],
  name: string,
): Promise<void> {
  await rename(plant, schema, field, name);
  const { fields } = plant.sendSchema(schema);
  if (originalsOf(history, schema, field).every((one) => one.name === name))
    follow(twinOf(fields, field)!, name, fields);
  await use(history, plant, schema, field);
}

/** To a new name, to the other plant's, or in a swap. */
export async function renameField(history: History, plant: Plant): Promise<void> {
  const [schema, field, ...others] = pickFields(history, plant);
  const isShared = history.plants.length > 1 && schema.isSupertable;
  if (!isShared && history.dice.oneIn(3))
    return swap(history, [field, ...others], (one, name) =>
      renameAtPlant(history, plant, [schema, one], name),
    );
  if (isShared) await history.arrive(field);
  const differing = originalsOf(history, schema, field).find(({ name }) => name !== field.name);
  await renameAtPlant(history, plant, [schema, field], (differing ?? history.named('f')).name);
}

/** Its name may then be added again, or be given to another field. */
export async function dropField(history: History, plant: Plant): Promise<void> {
  const { dice } = history;
  const [schema, field, other] = pickFields(history, plant);
  const originals = originalsOf(history, schema, field);
  const isFirst = field === schema.fields.find(({ kind }) => kind === field.kind);
  if (other === undefined || isFirst || originals.some(({ name }) => name !== field.name)) return;
  await history.arrive(
    schema,
    field,
    other,
    ...(schema.isSupertable ? [] : plant.tablesOf(schema)),
  );
  plant.abandonField(schema, field);
  await remove(plant, schema, field);
  history.markChanged(field);
  const copy = twinOf(plant.sendSchema(schema).fields, field)!;
  if (copy.namedBy === 'user' || dice.oneIn(3)) return;
  if (history.plants.length === 1 && dice.oneIn(2)) {
    await renameAtPlant(history, plant, [schema, other], field.name);
  } else {
    await add(plant, schema, { ...field, isReused: true });
    await use(history, plant, schema, field);
  }
  // After a further rename, the centre might never see that the name was used again.
  await history.settleAndRepair();
}
