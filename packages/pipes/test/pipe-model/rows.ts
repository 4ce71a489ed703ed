/** Steps that change rows and tag values, at either end. */
import type { History } from './history.ts';
import { Plant } from './plant.ts';
import {
  SLOTS,
  columnsOf,
  literal,
  namesOf,
  tagsOf,
  timeOf,
  twinOf,
  type Cells,
  type Field,
  type Site,
  type Table,
  type Value,
} from './site.ts';

/** A table, and the pipe that copies its changes. */
export interface Written {
  readonly site: Site;
  readonly table: Table;
  readonly sender?: Plant;
  readonly keepsTags?: boolean;
}

type Write = (history: History, written: Written) => Promise<void>;

/** The centre's users write only values that the plant can hold. */
function valueFor(history: History, site: Site, field: Field): Value {
  if (!field.isReused && history.dice.oneIn(6)) return null;
  return history.valueOf(site instanceof Plant ? field : { ...field, width: 0 });
}

function someSlots({ dice }: History, site: Site): number[] {
  return Array.from({ length: 1 + dice.below(5) }, () =>
    site.keeps(-1) && dice.oneIn(4) ? -1 - dice.below(SLOTS) : dice.below(SLOTS),
  );
}

/** Many of the rows are duplicates. */
export async function insert(
  history: History,
  { site, table, sender }: Written,
  slots = someSlots(history, site),
): Promise<void> {
  const { dice } = history;
  const verb = dice.pick(['insert', 'insert', 'insert', 'insert or replace', 'insert or ignore'])!;
  const update = { 'insert or replace': 2, 'insert or ignore': 0 }[verb] ?? site.options.update;
  const columns = columnsOf(table.schema).filter(
    ({ isReused }, i) => i === 0 || isReused === true || !dice.oneIn(4),
  );
  const values = slots.map((slot) => {
    const cells: Cells = new Map(
      columns.map((field) => [field.id, valueFor(history, site, field)]),
    );
    const stored = table.rows.get(slot);
    if (stored === undefined || update === 1) table.rows.set(slot, cells);
    else if (update === 2) table.rows.set(slot, new Map([...stored, ...cells]));
    sender?.sendRow(table, slot);
    return `(${timeOf(slot)},${Array.from(cells.values(), literal).join()})`;
  });
  await site.run(
    `${verb} into ${table.name} (ts,${namesOf(columns).join()}) values ${values.join(' ')}`,
  );
}

export async function updateColumn(
  history: History,
  { site, table, sender }: Written,
  field = history.dice.pick(columnsOf(table.schema))!,
): Promise<void> {
  const from = history.dice.below(SLOTS);
  const value = valueFor(history, site, field);
  await site.run(
    `update ${table.name} set ${field.name} = ${literal(value)} where ts >= ${timeOf(from)}`,
  );
  for (const [slot, row] of table.rows) {
    if (slot < from) continue;
    row.set(field.id, value);
    sender?.sendRow(table, slot);
  }
}

function deleteRow({ table, sender }: Written, slot: number): void {
  if (sender?.pipe.withDeletes) sender.copyOf(table).rows.delete(slot);
  else sender?.abandonRow(table, slot);
  table.rows.delete(slot);
}

async function deleteRange(history: History, written: Written): Promise<void> {
  const { dice } = history;
  const { site, table, sender } = written;
  const from = dice.below(SLOTS + 4) - 4;
  const to = from + dice.below(6);
  const siblings = site.tables.filter(({ schema }) => schema === table.schema);
  // A delete on a supertable may or may not reach its dropped tables.
  const isWhole = dice.oneIn(3) && siblings.every(({ isDropped }) => !isDropped);
  const name = isWhole ? site.nameOf(table.schema) : table.name;
  await site.run(`delete from ${name} where ts between ${timeOf(from)} and ${timeOf(to)}`);
  for (const one of isWhole ? siblings : [table])
    for (let slot = from; slot <= to; slot++) deleteRow({ site, table: one, sender }, slot);
  if (dice.oneIn(2) && site.keeps(to)) await insert(history, written, [to]);
}

async function deleteByValue(history: History, written: Written): Promise<void> {
  const { dice } = history;
  const { site, table } = written;
  const { id, name } = dice.pick(columnsOf(table.schema))!;
  const value = dice.pick([...table.rows.values()])?.get(id) ?? null;
  const slots = [...table.rows].flatMap(([slot, row]) =>
    (row.get(id) ?? null) === value ? slot : [],
  );
  await site.run(
    `delete from ${table.name} where ${name} ${value === null ? 'is' : '='} ${literal(value)}`,
  );
  for (const slot of slots) deleteRow(written, slot);
  if (dice.oneIn(2) && slots.length > 0) await insert(history, written, slots.slice(0, 2));
}

async function setTag(history: History, written: Written): Promise<void> {
  const { site, table, sender, keepsTags = false } = written;
  const tag = history.dice.pick(tagsOf(table.schema).filter(({ name }) => name !== 'plant'));
  if (tag === undefined || keepsTags) return;
  table.tags.set(tag.id, valueFor(history, site, tag));
  await site.run(
    `alter table ${table.name} set tag ${tag.name} = ${literal(table.tags.get(tag.id))}`,
  );
  sender?.sendTags(table);
  history.markChanged(table);
}

const WRITES: readonly Write[] = [
  insert,
  insert,
  insert,
  updateColumn,
  deleteRange,
  deleteByValue,
  setTag,
];

/** A few writes to one table. */
export async function write(history: History, written: Written): Promise<void> {
  for (let left = history.dice.below(3); left >= 0; left--)
    await history.dice.pick(WRITES)!(history, written);
}

export function atPlant(plant: Plant, table: Table): Written {
  return { site: plant, table, sender: plant };
}

export function atCentre({ centre }: Plant, table: Table): Written {
  return { site: centre, table: twinOf(centre.tables, table)! };
}

export async function writeAtPlant(history: History, plant: Plant): Promise<void> {
  await write(history, atPlant(plant, history.dice.pick(plant.liveTables)!));
}

/** Gives the copies rows that are older than the plant's `keep`. Must follow a quiet point. */
export async function addPast(history: History, plant: Plant): Promise<void> {
  if (plant.keeps(-1) || !plant.centre.keeps(-1)) return;
  for (const table of plant.liveTables)
    if (!plant.copyOf(table).rows.has(-SLOTS))
      await insert(history, atCentre(plant, table), [-SLOTS, -2]);
}
