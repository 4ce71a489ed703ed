/** A new vgroup keeps the values of a dropped column or tag for as long as the drop can be undone. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { NewVgroup } from '../src/vgroups/new-vgroups.ts';
import { before, openSite } from './direct-setup.ts';

/** A column of `show dropped`. */
const ID = 6;

const CHILDREN = [
  'create table m (ts timestamp, v int, w int) tags (g int, h int)',
  'create table a using m tags (1, 7) b using m tags (2, 7)',
];
const NORMALS = ['a', 'b'].map((name) => `create table ${name} (ts timestamp, v int, w int)`);

async function open(tables: readonly string[]) {
  const site = await openSite();
  const { run } = site;
  await run(
    'create database d',
    ...tables,
    'insert into a values (now, 1, 7) b values (now, 2, 7)',
  );
  const undoAll = async (): Promise<void> => {
    const ids = (await run('show dropped')).map((row) => row[ID]);
    await run(...ids.map((id) => `undo ${String(id)}`));
  };
  return { ...site, undoAll };
}

/**
 * Runs `event` in a split between the last WAL record and the schemas. The new vnode then compacts
 * before it gets any change from the mnode.
 */
function afterLastRecord(
  { server }: Awaited<ReturnType<typeof open>>,
  event: () => Promise<unknown>,
): void {
  const { replay, finish } = Object.getOwnPropertyDescriptors(NewVgroup.prototype);
  const spies = [
    vi.spyOn(NewVgroup.prototype, 'replay').mockImplementation(async function (
      this: NewVgroup,
      bytes,
      flushes,
    ) {
      await replay.value!.call(this, bytes, flushes);
      // Without other writes, the only record is the release.
      if (bytes.length > 0) await event();
    }),
    vi.spyOn(NewVgroup.prototype, 'finish').mockImplementation(async function (
      this: NewVgroup,
      end,
    ) {
      const finished = await finish.value!.call(this, end);
      const request = { vgId: this.vgId, dnodeId: 1, version: finished.version, compacts: true };
      await server.advanceUntil(
        10,
        async () => (await server.vnodes.flush(request)).kind === 'done',
      );
      return finished;
    }),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
}

const DROPS = [
  { what: 'column', tables: CHILDREN, name: 'w', drops: ['alter stable m drop column w'] },
  { what: 'tag', tables: CHILDREN, name: 'h', drops: ['alter stable m drop tag h'] },
  {
    what: 'column of a normal table',
    tables: NORMALS,
    name: 'w',
    drops: ['alter table a drop column w', 'alter table b drop column w'],
  },
];

test.each(DROPS)('a $what is dropped at the end of a split', async ({ tables, name, drops }) => {
  const site = await open(tables);
  afterLastRecord(site, () => site.run(...drops));
  await site.run('split vgroup 2');
  await site.undoAll();
  for (const table of ['a', 'b'])
    expect(await site.column(`select ${name} from ${table}`)).toEqual([7]);
});

test.each(DROPS)('a $what comes back at the end of a split', async ({ tables, name, drops }) => {
  const site = await open(tables);
  await site.run(...drops);
  afterLastRecord(site, site.undoAll);
  await site.run('split vgroup 2');
  for (const table of ['a', 'b'])
    expect(await site.column(`select ${name} from ${table}`)).toEqual([7]);
});

test.each(['begin', 'finish'] as const)(
  'a column is dropped before a restored table reaches %s',
  async (step) => {
    const { run, column, undoAll } = await open(CHILDREN);
    await run('backup database d');
    before(step, () => run('alter stable m drop column w'));
    await run('restore table d.b as c', 'compact database d');
    await undoAll();
    expect(await column('select w from c')).toEqual([7]);
  },
);
