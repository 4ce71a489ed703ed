/** Creating, dropping, renaming, retagging and restoring child tables. */
import type { Dice } from '@tdnode/testkit';
import { spanOf, type Table } from '../reference.ts';
import type { World } from '../world.ts';
import { NAMES, SITES, onTable, otherSite, pickTable, type LifeEvent } from './event.ts';
import { split } from './upkeep.ts';
import { insert } from './writes.ts';

export async function createTable(
  world: World,
  name: string,
  site: string,
  dice: Dice,
): Promise<void> {
  await world.run(`create table ${name} using m tags ('${site}')`);
  await insert(world, world.reference.create(name, site), dice);
}

/** A continuous query compares tags about every ten seconds. */
const ROUNDS_TO_NOTICE = 6;

function unusedName({ reference }: World, dice: Dice): string | undefined {
  return dice.shuffled(NAMES).find((name) => reference.lastNamed(name) === undefined);
}

async function drop(world: World, table: Table): Promise<void> {
  await world.run(`drop table ${table.name}`);
  table.state = 'dropped';
  world.reference.mark('drop', table, spanOf(table));
}

async function purge(world: World, name: string): Promise<void> {
  await world.run(`purge table ${name}`);
  for (const table of world.reference.tables) if (table.name === name) table.state = 'purged';
}

/** An event that gives a table the other site. */
function onRetag(play: (world: World, table: Table, site: string) => Promise<unknown>): LifeEvent {
  return onTable(2, async (world, table) => {
    // The tags that a query first sees decide whether a table continues the results of its name.
    if (world.reference.tables.some((other) => other !== table && other.name === table.name)) {
      if (world.requests.isUnderFault) return;
      for (let round = 0; round < ROUNDS_TO_NOTICE; round++) await world.round();
    }
    await play(world, table, otherSite(table));
    world.reference.retag(table, otherSite(table));
  });
}

function recreate(siteOf: (former: Table) => string): LifeEvent {
  return {
    weight: 2,
    async play(world, dice) {
      const former = pickTable(world, dice, 'dropped', 'purged');
      if (former !== undefined) await createTable(world, former.name, siteOf(former), dice);
    },
  };
}

export const TABLES = {
  createTable: {
    weight: 2,
    async play(world, dice) {
      const name = unusedName(world, dice);
      if (name !== undefined) await createTable(world, name, dice.pick(SITES)!, dice);
    },
  },
  recreateTable: recreate(({ site }) => site),
  recreateWithOtherTags: recreate(otherSite),
  dropTable: onTable(2, async (world, table) => {
    // The other events need a table.
    if (world.reference.live.length > 1) await drop(world, table);
  }),
  dropTables: onTable(2, async (world, { site }) => {
    const { reference } = world;
    const tables = reference.live.filter((table) => table.site === site);
    if (tables.length === reference.live.length) return;
    await world.requests.change(`drop tables from m where site = '${site}'`, {
      kind: 'tables',
      tables: new Set(tables),
    });
    for (const table of tables) {
      table.state = 'dropped';
      reference.mark('drop', table, spanOf(table));
    }
  }),
  undropTable: {
    weight: 3,
    async play(world, dice) {
      const table = pickTable(world, dice, 'dropped');
      if (table === undefined) return;
      await world.run(`undrop table ${table.name}`);
      table.state = 'live';
      for (const change of world.reference.changes)
        if (change.kind === 'tables') change.tables.delete(table);
      world.reference.unmark('drop', table);
      world.reference.noteWrite(spanOf(table));
    },
  },
  purgeTable: {
    weight: 1,
    async play(world, dice) {
      const name = pickTable(world, dice, 'dropped')?.name;
      if (name !== undefined) await purge(world, name);
    },
  },
  /** Drops and purges all tables of one vgroup, which the mnode then removes unless something needs it. */
  emptyVgroup: {
    weight: 1,
    async play(world, dice) {
      await split(world, dice, 'd');
      const placed = await world.read(
        "select vgroup_id, table_name from information_schema.ins_tables where db_name = 'd' and stable_name = 'm' order by 2",
      );
      const [vgId] = dice.pick(placed)!;
      const names = placed.filter(([id]) => id === vgId).map(([, name]) => String(name));
      if (names.length === placed.length) return;
      for (const name of names) {
        await drop(world, world.reference.lastNamed(name)!);
        await purge(world, name);
      }
      for (let round = 0; round < ROUNDS_TO_NOTICE; round++) await world.round();
    },
  },
  restoreTable: onTable(1, async (world, table) => {
    const { reference } = world;
    // A restored table has neither the states of a rollup nor the values of a dropped column.
    if (reference.hasExpired || reference.spare.state === 'dropped') return;
    await world.run('backup database d');
    await drop(world, table);
    await world.run(`restore table d.${table.name}`);
    reference.wasRestored = true;
    const restored = reference.create(table.name, table.site);
    for (const row of table.rows.values()) reference.put(restored, row);
  }),
  renameTable: onTable(2, async (world, table, dice) => {
    const name = unusedName(world, dice);
    if (name === undefined) return;
    await world.run(`alter table ${table.name} rename to ${name}`);
    table.name = name;
  }),
  setTag: onRetag((world, { name }, site) =>
    world.run(`alter table ${name} set tag site = '${site}'`),
  ),
  updateTag: onRetag((world, table, after) => {
    const text = `update m set site = '${after}' where tbname = '${table.name}'`;
    return world.requests.change(text, { kind: 'tags', table, before: table.site, after });
  }),
} satisfies Record<string, LifeEvent>;
