import type { SdbRecord, Undoable } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import type { Context } from '../context.ts';
import { GRACE_MS, SampleCatalog } from '../testing/sample-catalog.ts';
import { purgeChanges } from './purge-changes.ts';

test('a purge takes the change that it names, or all, and counts them', async () => {
  const catalog = await SampleCatalog.open();
  const [first, second, third] = [
    await catalog.begin(),
    await catalog.begin(),
    await catalog.begin(),
  ];
  expect(await catalog.execute(`purge change ${second}`)).toMatchObject({ rows: 1 });
  expect(await catalog.changeIds()).toEqual([first, third]);
  expect(await catalog.execute('purge dropped')).toMatchObject({ rows: 2 });
  expect(await catalog.changeIds()).toEqual([]);
});

test('each change ends after its own dropGrace', async () => {
  const catalog = await SampleCatalog.open();
  const mostSeconds = (0.75 * GRACE_MS) / 1000;
  await catalog.begin();
  await catalog.harness.run(mostSeconds);
  const later = await catalog.begin();
  await catalog.harness.run(mostSeconds);
  expect(await catalog.changeIds()).toEqual([later]);
});

test.each([
  ['it was requested', 'rows', [2, 4, 6], ['info']],
  ['it was requested', 'tags', [], ['info']],
  [{ shortage: 'the disk of dnode 1 is full' }, 'rows', [2, 4, 6], ['warn']],
  ['dropGrace has passed', 'rows', [], []],
  ['dropGrace has passed', 'column', [2, 4, 6], []],
  ['the database has too many', 'rows', [], []],
] as const)('if %j, a purge of %s compacts %j and logs %j', async (reason, kind, vgIds, levels) => {
  const change = { id: 7, schemaUid: 1, vgIds: [2], effect: { kind, column: {} } } as Undoable;
  // Vgroup 4 was split off the one that has the change, and 6 off 4.
  const vgroups = [2, 3, 4, 6].map((vgId) => ({
    vgId,
    marks: { parent: vgId > 3 ? vgId - 2 : 0 },
  }));
  const db = { name: 'd', vgroups, undoables: new Map([[change.id, change]]) };
  const records: SdbRecord[] = [];
  const logged: string[] = [];
  const context = {
    sdb: { state: { dbs: new Map([['d', db]]), nextUid: 8 } },
    sender: { commit: async (some: SdbRecord[]) => records.push(...some) },
    logger: { info: () => logged.push('info'), warn: () => logged.push('warn') },
  } as Context;
  await purgeChanges(context, reason, () => []);
  expect(records).toEqual([]);
  await purgeChanges(context, reason, (all) => all);
  const compacted = records.filter((record) => 'marks' in record && record.marks.needsCompaction);
  expect(compacted).toMatchObject(vgIds.map((vgId) => ({ vgId })));
  expect(logged).toEqual(levels);
});
