/** Changes of the spare column. */
import { rowsOf, type Table } from '../reference.ts';
import type { World } from '../world.ts';
import type { LifeEvent } from './event.ts';

function onSpare(
  state: Table['state'],
  play: (world: World, name: string, unusedName: string) => Promise<void>,
): LifeEvent {
  return {
    weight: 2,
    async play(world) {
      const { spare } = world.reference;
      if (spare.state === state) await play(world, spare.name, `w${world.script.length}`);
    },
  };
}

export const COLUMNS = {
  dropColumn: onSpare('live', async (world, name) => {
    await world.requests.change(`alter stable m drop column ${name}`, { kind: 'column' });
    world.reference.spare.state = 'dropped';
  }),
  addColumn: onSpare('purged', async (world, _former, name) => {
    const { spare, tables, changes } = world.reference;
    await world.run(`alter stable m add column ${name} int`);
    spare.name = name;
    spare.state = 'live';
    for (const { table, ts, v } of rowsOf(tables)) table.rows.set(ts, { ts, v, spare: null });
    for (const change of changes)
      if (change.kind === 'delete')
        change.rows = change.rows.map((row) => ({ ...row, spare: null }));
  }),
  renameColumn: onSpare('live', async (world, name, unusedName) => {
    await world.run(`alter stable m rename column ${name} ${unusedName}`);
    world.reference.spare.name = unusedName;
  }),
  widenColumn: onSpare('live', async (world, name) => {
    const [, type] = (await world.read('describe m')).find(([field]) => field === name)!;
    if (type === 'INT') await world.run(`alter stable m modify column ${name} bigint`);
  }),
};
