import { errorMessageOf } from '@tdnode/common';
import { expect, test } from 'vitest';
import { chooseBackup, chooseClusterBackup, type Wanted } from './choose-backup.ts';

/** A backup is written as `cluster/dbId@takenAt`, with `*` if it was taken for the archive. */
function manifestOf(id: string) {
  const [clusterId, dbId, time] = id.split(/[/@*]/u);
  const isForArchive = id.endsWith('*');
  return { id, db: 'd', clusterId, dbId, takenAt: Number(time), isForArchive, databases: [] };
}

function outcomeOf(choice: Promise<{ readonly id: string }>): Promise<string> {
  return choice.then(({ id }) => id, errorMessageOf);
}

function choose(ids: string, wanted: Partial<Wanted>, damage?: Error): Promise<string> {
  const databaseBackups = async (_db: string, onDamaged: (error: unknown) => void) => {
    if (damage !== undefined) onDamaged(damage);
    return ids.split(' ').map(manifestOf);
  };
  return outcomeOf(chooseBackup({ databaseBackups } as never, 'd', wanted as Wanted, 'own'));
}

test.each<[string, Partial<Wanted>, string]>([
  ['own/x@10 own/x@20', {}, 'own/x@20'],
  ['own/x@10 own/x@20', { backupId: 'own/x@10' }, 'own/x@10'],
  ['own/x@10 own/x@20', { backupId: 'other' }, 'has no backup other'],
  ['own/x@10 own/x@20', { until: 20 }, 'own/x@20'],
  ['own/x@10 own/x@20', { until: 19 }, 'own/x@10'],
  ['own/x@10 own/x@20', { until: 9 }, 'cannot be restored to that time'],
  ['own/x@10 own/x@20', { backupId: 'own/x@20', until: 15 }, 'cannot be restored to that time'],
  ['own/x@10 own/x@20*', {}, 'own/x@10'],
  ['own/x@10 own/x@20*', { until: 'latest' }, 'own/x@20*'],
  ['own/x@10 own/x@20*', { backupId: 'own/x@20*' }, 'own/x@20*'],
  ['own/x@10 own/y@20', { until: 'latest' }, 'from 2 sources'],
  ['own/x@10 own/y@20', { until: 25 }, 'own/y@20'],
  ['own/x@10 far/x@20', {}, 'own/x@10'],
  ['own/x@10 far/y@20', {}, 'from 2 sources'],
  ['near/x@10 far/x@20', { until: 25 }, 'from 2 sources'],
  ['far/x@10 far/y@20 own/y@30', { sourceId: 'far' }, 'far/y@20'],
])('of %s, %j gives %s', async (ids, wanted, expected) => {
  const outcome = await choose(ids, wanted);
  expect(outcome).toEqual(expected.includes('@') ? expected : expect.stringContaining(expected));
});

test.each([
  [undefined, 'Error: damaged'],
  ['own/x@20', 'Error: damaged'],
  ['own/x@10', 'own/x@10'],
])('beside a damaged manifest, the id %s gives %s', async (backupId, expected) => {
  expect(await choose('own/x@10', { backupId }, new Error('damaged'))).toBe(expected);
});

test.each<[string, Partial<Wanted>, string]>([
  ['far/x@10 far/x@20', { until: 20 }, 'far/x@20'],
  ['far/x@10 far/x@20', { until: 19 }, 'far/x@10'],
  ['far/x@10 far/x@20', { until: 9 }, 'no such backup'],
  ['far/x@10 far/x@20', { backupId: 'far/x@10', until: 'latest' }, 'far/x@10'],
  ['far/x@10 near/log@20', {}, 'far/x@10'],
  ['own/x@10 near/log@20', {}, 'own/x@10'],
  ['far/log@10 own/log@20', {}, 'far/log@10'],
  ['far/x@10 own/x@20', {}, 'from 2 sources'],
])('of the cluster backups %s, %j gives %s', async (ids, wanted, expected) => {
  const all = ids.split(' ').map(manifestOf);
  const repository = {
    clusterBackups: async () => all,
    databaseBackups: async () => all.map((one) => ({ ...one, db: one.dbId })),
  };
  const outcome = await outcomeOf(
    chooseClusterBackup(repository as never, wanted as Wanted, 'own'),
  );
  expect(outcome).toEqual(expected.includes('@') ? expected : expect.stringContaining(expected));
});
