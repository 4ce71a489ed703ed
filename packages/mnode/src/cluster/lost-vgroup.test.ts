/**
 * A vgroup whose only replica is missing counts as lost and is never recreated empty. Tested with
 * fake dnodes that lose their replica, and mnodes that reopen the same files.
 */
import { TaosError } from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { FakeVnodes } from '../testing/fake-vnodes.ts';
import { responseOf, ensureChildren, openHarness, rootSession } from '../testing/harness.ts';
import { expectAgreement } from '../testing/visible.ts';
import { defaultParameters } from './parameters.ts';

const config = {
  placement: { ...defaultMnodeConfig.placement, minTablesPerVnode: 4, maxVgroupsPerDb: 4 },
  cluster: { ...defaultParameters, mnodeEqualVnodeNum: 0, balance: 0 },
};
const session = { ...rootSession, db: 'd' };

test('a missing sole replica is not recreated empty, and serves again once it is restored', async () => {
  const harness = await ClusterHarness.open(5, config);
  const second = await harness.join('h2:6030');
  await harness.fill('d', 6);
  await harness.run(2);
  const roles = async (): Promise<Record<string, unknown>> =>
    Object.fromEntries((await harness.sql('show vgroups', 'd')).map((row) => [row[0], row[5]]));
  const [vgId] = [...second.replicas.keys()];
  const copy = second.replicas.get(vgId!)!;
  expect((await roles())[vgId!]).toBe('master');

  second.replicas.delete(vgId!);
  await harness.run(20);
  expect(second.replicas.has(vgId!)).toBe(false);
  expect((await roles())[vgId!]).toBe('unsynced');
  for (let i = 0; i < 8; i++) await harness.sql(`create table n${i} using s tags (1)`, 'd');
  const tables = await harness.sql('show tables', 'd');
  const added = tables.filter(([name]) => /^n/.test(String(name)));
  expect(added.map((row) => row[6])).not.toContain(vgId);
  const dropped = harness.mnode.execute('drop dnode 2', rootSession);
  await expect(dropped).rejects.toMatchObject({
    detail: expect.stringMatching(
      new RegExp(`vgroup ${vgId} is not on h2:6030: restore .* drop vgroup ${vgId}`),
    ) as string,
  });

  second.replicas.set(vgId!, copy);
  await harness.run(2);
  expect((await roles())[vgId!]).toBe('master');
});

test('a vgroup lost on all its dnodes is not recreated either, and can be dropped', async () => {
  const harness = await ClusterHarness.open(5, config);
  await harness.join('h2:6030');
  await harness.fill('d', 1, 'replica 2');
  await harness.run(2);
  for (const { replicas } of harness.cluster.dnodes) replicas.delete(2);
  await harness.run(20);
  expect(harness.copies()).toEqual({ 1: 0, 2: 0 });
  await harness.sql('drop vgroup 2');
  expect(await harness.sql('show vgroups', 'd')).toEqual([]);
});

test.each([
  ['killed', false],
  ['stopped', true],
])(
  'an mnode that was %s never creates a vnode twice, and sends a restored one the changes it missed',
  async (_, isClean) => {
    const fs = new MemoryFileSystem();
    const vnodes = new FakeVnodes();
    const first = await openHarness({ fs, vnodes });
    await responseOf(first.mnode, 'create database d');
    await responseOf(first.mnode, 'create table s (ts timestamp, v int) tags (g int)', session);
    await responseOf(first.mnode, 'create table a using s tags (1)', session);
    if (isClean) await first.mnode.close();
    const vnode = vnodes.vnodes.get(2)!;
    vnodes.vnodes.delete(2);

    const second = await openHarness({ fs, vnodes });
    expect(vnodes.vnodes.size).toBe(0);
    await responseOf(second.mnode, 'create table b using s tags (2)', session);
    const rows = ensureChildren(second.mnode, ['d', 's'], [{ name: 'c', tags: [3] }]);
    await expect(rows).rejects.toThrow(TaosError);
    await second.mnode.close();
    expect(vnodes.vnodes.size).toBe(0);

    // The pending changes survive another restart without the vnode.
    await (await openHarness({ fs, vnodes })).mnode.close();
    vnodes.vnodes.set(2, vnode);
    const last = await openHarness({ fs, vnodes });
    expect(vnode.tables.size).toBe(3);
    await expectAgreement(last.mnode, vnodes);
  },
);
