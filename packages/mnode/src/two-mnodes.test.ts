/**
 * Two mnodes without an arbitrator: the first survives the loss of the second. A planned shutdown
 * transfers leadership, and the first regains it on its return.
 */
import { expect, test } from 'vitest';
import { MnodeGroup } from './testing/mnode-group.ts';

/** Far longer than an election, and than the first mnode's wait to regain leadership. */
const LONG_STEPS = 400;

async function wait(group: MnodeGroup, steps = LONG_STEPS): Promise<void> {
  for (let i = 0; i < steps; i++) await group.step();
}

test('the first mnode continues without the second, but the second waits for the first', async () => {
  const group = await MnodeGroup.of(2, 21);
  expect(group.leader!.id).toBe(1);
  group.kill(2);
  expect(await group.sql('create database d1')).toMatchObject({ status: 'succ' });
  await wait(group);
  expect((await group.sql('show mnodes')).data!.map((row) => row[2])).toEqual([
    'master',
    'offline',
  ]);
  await group.restart(2);
  await group.until(() => group.host(2).mnode!.report().role === 'slave');
  group.kill(1);
  await wait(group);
  expect(group.leader).toBeUndefined();
  await group.restart(1);
  expect((await group.sql('show databases')).data).toHaveLength(1);
});

test('a planned shutdown of the first mnode transfers leadership, which it regains after it returns', async () => {
  const group = await MnodeGroup.of(2, 22);
  expect(await group.sql('create database d1')).toMatchObject({ status: 'succ' });
  await group.waitFor(group.host(1).mnode!.handOver());
  group.kill(1);
  expect(await group.sql('create database d2')).toMatchObject({ status: 'succ' });
  expect(group.leader!.id).toBe(2);
  await group.restart(1);
  await group.until(() => group.host(1).mnode!.report().role === 'slave');
  expect(group.leader!.id).toBe(2);
  await group.until(() => group.leader?.id === 1);
  group.kill(2);
  expect(await group.sql('create database d3')).toMatchObject({ status: 'succ' });
  expect((await group.sql('show databases')).data).toHaveLength(3);
});

/** Returns a group whose second dnode has been assigned an mnode but does not know it yet. */
async function withJoiningMnode(seed: number): Promise<MnodeGroup> {
  const group = await MnodeGroup.found(seed);
  await group.join('h2:6030');
  while ((await group.sql('show mnodes')).data!.length < 2) await group.step();
  expect(group.voters).toEqual([1]);
  return group;
}

test('a new mnode becomes a voter without waiting for the next status interval', async () => {
  const group = await withJoiningMnode(23);
  await group.until(() => group.host(2).mnode !== undefined);
  group.host(2).isDue = true; // a dnode reports as soon as it has opened an mnode
  await wait(group, 10);
  expect(group.voters).toEqual([1, 2]);
});

test('a planned stop of the only voter hands over to an mnode that is still joining', async () => {
  const group = await withJoiningMnode(24);
  await group.waitFor(group.host(1).mnode!.handOver());
  group.kill(1);
  expect(await group.sql('create database d')).toMatchObject({ status: 'succ' });
  expect(group.leader!.id).toBe(2);
});

test('a planned stop does not wait forever for an mnode that cannot join', async () => {
  const group = await withJoiningMnode(25);
  group.dropIncoming(2);
  let hasEnded = false;
  void group
    .host(1)
    .mnode!.handOver()
    .then(() => (hasEnded = true));
  await group.until(() => hasEnded);
  expect(group.voters).toEqual([1]);
});
