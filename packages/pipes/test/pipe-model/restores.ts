/** Restores, lost databases and failback. Each step must follow a quiet point. */
import { expect } from 'vitest';
import { expectSite } from './expect-site.ts';
import { originalsOf, remove } from './fields.ts';
import type { History } from './history.ts';
import type { Plant } from './plant.ts';
import { atCentre, atPlant, write, writeAtPlant } from './rows.ts';
import type { Site, Table } from './site.ts';
import { addTable, markDropped, withoutSupertable } from './tables.ts';

/** Returns the clause that restores from the new backup. */
export async function backUp(site: Site): Promise<string> {
  await site.run(`backup database ${site.db}`);
  const backups = await site.query('show backups');
  const ids = backups.flatMap(({ id, db_name }) => (db_name === site.db ? String(id) : []));
  return `from '${ids.toSorted().at(-1)}'`;
}

/** Returns a function that gives the tables their present rows and tags again. */
function remember(tables: readonly Table[]): () => void {
  const saved = tables.map(({ rows, tags }) => structuredClone({ rows, tags }));
  return () => {
    for (const [i, table] of tables.entries()) Object.assign(table, saved[i]);
  };
}

/** Takes tables back in time. Their pipe sends the rows that the centre lacks, and overwrites nothing. */
async function goBack(
  history: History,
  plant: Plant,
  { scope, tables }: { readonly scope: 'tables' | 'database'; readonly tables: readonly Table[] },
  restore: (from: string) => Promise<void>,
): Promise<void> {
  const from = await backUp(plant);
  const rewind = remember(tables);
  // Restored without its database, a table is a new one, which continues a copy only with equal tags.
  const keepsTags = scope === 'tables';
  for (const table of history.dice.shuffled(tables).slice(0, 2))
    await write(history, { ...atPlant(plant, table), keepsTags });
  await history.settle();
  await restore(from);
  rewind();
  plant.giveUpDropped();
  for (const table of tables)
    for (const slot of table.rows.keys())
      if (!plant.copyOf(table).rows.has(slot)) plant.sendRow(table, slot);
  await history.settleAndRepair();
}

export async function restoreTable(history: History, plant: Plant): Promise<void> {
  const table = history.dice.pick(plant.liveTables)!;
  await goBack(history, plant, { scope: 'tables', tables: [table] }, async (from) => {
    await plant.run(`drop table ${table.name}`);
    markDropped(history, plant, table);
    if (history.dice.oneIn(2)) await history.settle();
    await plant.run(`restore table ${table.name} ${from}`);
    table.isDropped = false;
    plant.copyOf(table).isDropped = false;
  });
}

export async function restoreSupertable(history: History, plant: Plant): Promise<void> {
  const schema = history.dice.pick(plant.supertables)!;
  await goBack(history, plant, { scope: 'tables', tables: plant.tablesOf(schema) }, (from) =>
    withoutSupertable(history, plant, schema, `restore stable ${schema.name} ${from}`),
  );
}

/** The backup lacks the newest table. */
export async function restorePlant(history: History, plant: Plant): Promise<void> {
  await goBack(history, plant, { scope: 'database', tables: plant.liveTables }, async (from) => {
    const newest = await addTable(history, plant, history.dice.pick(plant.supertables)!);
    await history.settle();
    await plant.run(`drop database ${plant.db}`);
    await plant.run(`restore database ${plant.db} ${from}`);
    await plant.run(`resume pipe ${plant.db}`);
    newest.isDropped = true;
  });
}

/** The pipes send again what the backup lacks, but delete nothing. */
export async function restoreCentre(history: History, plant: Plant): Promise<void> {
  const { centre, plants } = history;
  const from = await backUp(centre);
  const rewind = remember(centre.liveTables);
  await writeAtPlant(history, plant);
  await addTable(history, plant, history.dice.pick(plant.supertables)!);
  await history.settle();
  await centre.run(`drop database ${centre.db}`);
  await centre.run(`restore database ${centre.db} ${from}`);
  rewind();
  for (const one of plants) {
    one.giveUpDropped();
    one.repair('');
  }
  await history.settleAndRepair();
}

export async function undropDatabase(history: History, plant: Plant): Promise<void> {
  const site = history.dice.pick([plant, history.centre])!;
  await writeAtPlant(history, plant);
  await site.run(`drop database ${site.db}`);
  await site.run(`undrop database ${site.db}`);
  await history.settle();
}

export async function createPipeAgain(history: History, plant: Plant): Promise<void> {
  await plant.run(`drop pipe ${plant.db}`);
  await write(history, { site: plant, table: history.dice.pick(plant.liveTables)! });
  await plant.createPipe();
  plant.repair('');
  await history.settleAndRepair();
}

/** The plant starts empty, and fetches its tables. */
export async function refillPlant(history: History, plant: Plant): Promise<void> {
  await history.prepareRefill(plant);
  await plant.run(`drop database ${plant.db}`);
  await plant.createDatabase();
  await plant.createPipe();
  for (const table of plant.tables) table.rows.clear();
  await history.repair(plant, 'from target');
}

/** The manual's "Switching to a standby". */
export async function failBack(history: History, plant: Plant): Promise<void> {
  const { dice, centre } = history;
  await removeLeftOvers(history, plant);
  history.cut();
  for (const table of dice.subset(plant.liveTables)) await write(history, { site: plant, table });
  await onInflows(centre, 'pause');
  for (const table of dice.subset(plant.liveTables)) await write(history, atCentre(plant, table));
  await history.reconnect();
  await history.untilStatus(plant, 'failing');
  await plant.run(`drop pipe ${plant.db}`);
  await centre.run(
    `create pipe ${centre.db} from database ${centre.db} to plant.${plant.db} with deletes`,
  );
  for (const table of plant.liveTables) plant.fetchTable(table);
  const unsent = plant.liveTables.flatMap((table) =>
    [...table.rows.keys()]
      .filter((slot) => centre.keeps(slot) && !plant.copyOf(table).rows.has(slot))
      .map((slot) => ({ table, slot })),
  );
  const checked = await history.check(centre);
  for (const site of [plant, centre]) await expectSite(site);
  expect(checked.reduce((sum, row) => sum + Number(row.extra_rows), 0)).toBe(unsent.length);
  await history.untilStatus(centre, unsent.length > 0 ? 'degraded' : 'running');

  const keepsThem = dice.oneIn(2);
  const repaired = await history.check(
    centre,
    `repair pipe ${centre.db} ${keepsThem ? 'from target' : 'with deletes'}`,
  );
  for (const { table, slot } of unsent) {
    if (keepsThem) plant.sendRow(table, slot);
    else table.rows.delete(slot);
  }
  expect(repaired.filter(({ status }) => status !== 'equal')).toEqual([]);
  await centre.run(`drop pipe ${centre.db}`);
  for (const site of [plant, centre]) await onInflows(site, 'drop');
  await plant.createPipe();
  plant.giveUpDropped();
  await history.settle();
}

/** The pipe back would bring the plant the tables and fields that it has dropped. */
async function removeLeftOvers(history: History, plant: Plant): Promise<void> {
  if (plant.leftOver.length > 0) await history.repair(plant, 'with deletes');
  for (const schema of plant.centre.liveSchemas)
    for (const field of schema.fields)
      if (originalsOf(history, schema, field).length === 0)
        await remove(plant.centre, schema, field);
}

async function onInflows(site: Site, verb: string): Promise<void> {
  for (const { name, db_name } of await site.query('show inflows'))
    if (db_name === site.db) await site.run(`${verb} inflow ${name}`);
}
