/** When a move gives up its source, and whether that copy stays in vnode_bak. */
import type { VerificationReport } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { judgeRemainingCopies, type Copies } from './remaining-copies.ts';

const HALF_READ = { isComplete: false, percent: 50 };
const READ = { isComplete: true, percent: 100 };
const REPAIRING = { files: ['tsdb/1-1.seg'], count: 1, isBeyondRepair: false };
const BEYOND_REPAIR = { ...REPAIRING, isBeyondRepair: true };
const DISK = { folder: '/d', reason: '', totalBytes: 9e12, freeBytes: 8e12, errors: 0, probeMs: 1 };

/** One vgroup among three dnodes, whose verifications do not end by themselves. */
async function open(replica: number): Promise<ClusterHarness> {
  const harness = await ClusterHarness.open();
  await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.fill('d', 1, `replica ${replica}`);
  await report(harness, HALF_READ);
  return harness;
}

async function report(harness: ClusterHarness, verification: VerificationReport): Promise<void> {
  for (const dnode of harness.cluster.dnodes) dnode.verification = verification;
  await harness.run(3);
}

/** The number of replicas, of copies in vnode_bak, and of verifications so far. */
function counts({ cluster: { dnodes } }: ClusterHarness): Record<string, number> {
  return {
    replicas: dnodes.filter(({ replicas }) => replicas.has(2)).length,
    kept: dnodes.filter(({ dropped }) => dropped.has(2)).length,
    verifications: dnodes.reduce((sum, { verifications }) => sum + verifications, 0),
  };
}

async function shownWait(harness: ClusterHarness): Promise<unknown> {
  return (await harness.sql('show cluster vnodes'))[0]!.at(-1);
}

async function lowered(replica: number): Promise<ClusterHarness> {
  const harness = await open(replica);
  await harness.sql(`alter database d replica ${replica - 1}`);
  await harness.run(3);
  return harness;
}

test('a replica is deleted after the remaining one is verified and repaired', async () => {
  const harness = await lowered(2);
  expect(await shownWait(harness)).toMatch(/^dnode \d is verifying its files \(50%\)$/u);
  await report(harness, { ...READ, damaged: REPAIRING });
  expect(await shownWait(harness)).toMatch(/^dnode \d is repairing its files$/u);
  expect(counts(harness)).toEqual({ replicas: 2, kept: 0, verifications: 1 });
  await report(harness, READ);
  expect(await shownWait(harness)).toBe('');
  expect(counts(harness)).toEqual({ replicas: 1, kept: 0, verifications: 1 });
});

test('damage beyond repair ends the wait once all files are read, and the copy is kept', async () => {
  const harness = await lowered(2);
  await report(harness, { ...HALF_READ, damaged: BEYOND_REPAIR });
  expect(counts(harness)).toMatchObject({ replicas: 2 });
  await report(harness, { ...READ, damaged: BEYOND_REPAIR });
  expect(counts(harness)).toMatchObject({ replicas: 1, kept: 1 });
});

test('a new mnode leader verifies again', async () => {
  const harness = await lowered(2);
  await harness.restartMnode();
  await harness.run(5);
  expect(counts(harness)).toEqual({ replicas: 2, kept: 0, verifications: 2 });
});

test('raising the count again cancels a removal that waits', async () => {
  const harness = await lowered(2);
  const { members } = harness.cluster.vgroups.get(2)!;
  await harness.sql('alter database d replica 2');
  await report(harness, READ);
  expect(harness.cluster.vgroups.get(2)!.members).toBe(members);
  expect(await shownWait(harness)).toBe('');
});

test('a replica whose host dies during the wait is removed instead', async () => {
  const harness = await lowered(3);
  const dead = harness.cluster.dnodes.findLast(({ verifications }) => verifications > 0)!;
  dead.isUp = false;
  await harness.run(10);
  await report(harness, READ);
  const others = [1, 2, 3].filter((id) => id !== dead.dnodeId);
  expect(harness.cluster.vgroups.get(2)!.members.voters).toEqual(others);
});

test.each([1, 2])(
  'a move of one of %i replicas reads nothing twice, and frees its source',
  async (replica) => {
    const harness = await open(replica);
    const source = harness.cluster.dnodes.findLast(({ replicas }) => replicas.has(2))!;
    await harness.sql(`drop dnode ${source.dnodeId}`);
    await harness.run(8);
    expect(source.replicas.has(2)).toBe(false);
    expect(counts(harness)).toEqual({ replicas: replica, kept: 0, verifications: 0 });
  },
);

test.each([
  { disk: 'ok', replicas: 2 },
  { disk: 'full', replicas: 1 },
] as const)('a replica that queries still read: %j', async ({ disk, replicas }) => {
  const harness = await open(2);
  for (const dnode of harness.cluster.dnodes) dnode.runningReads = 1;
  await harness.sql('alter database d replica 1');
  await report(harness, READ);
  const { voters } = harness.cluster.vgroups.get(2)!.members;
  expect(voters).toHaveLength(1);
  for (const dnode of harness.cluster.dnodes)
    if (dnode.dnodeId !== voters[0]) dnode.disks = [{ ...DISK, state: disk }];
  await harness.restartMnode();
  await harness.run(5);
  expect(counts(harness)).toMatchObject({ replicas });
  for (const dnode of harness.cluster.dnodes) dnode.runningReads = 0;
  await harness.run(2);
  expect(counts(harness)).toMatchObject({ replicas: 1 });
});

const SERVING = { role: 'slave' };
const QUARANTINED = { ...SERVING, damage: 'a file is corrupt' };

/** Dnode 1 gives up its replica, and the one on dnode 2 remains and has read all its files. */
const USUAL = {
  source: SERVING,
  sourceDnode: 'usable',
  remaining: SERVING,
  target: 0,
  verification: READ,
};

test.each([
  ['both replicas are sound', 'verified', {}],
  ['the source is offline', 'unverified', { source: undefined, sourceDnode: 'offline' }],
  ['the source is quarantined', 'unverified', { source: QUARANTINED }],
  ['the other is the leader', 'verified', { remaining: { role: 'master' } }],
  ['the other is catching up', 'wait', { remaining: { role: 'syncing' } }],
  ['the other is offline', 'wait', { remaining: undefined }],
  ['the other is quarantined', 'wait', { remaining: QUARANTINED }],
  ['the other has not begun to verify', 'wait', { verification: undefined }],
  ['the other has just been copied', 'verified', { verification: undefined, target: 2 }],
  ['the other reports damage', 'wait', { remaining: { ...SERVING, damaged: REPAIRING } }],
  [
    'the other is beyond repair',
    'unverified',
    { verification: { ...READ, damaged: BEYOND_REPAIR } },
  ],
])('if %s, the verdict is %s', (_, kind, changed) => {
  expect(verdictOf(changed)).toBe(kind);
});

test.each([
  [undefined, 'usable', 'unverified'],
  [undefined, 'gone', 'unverified'],
  [undefined, 'offline', 'wait'],
  [QUARANTINED, 'usable', 'wait'],
])(
  'a verification is awaited only if the source may return: %j on a dnode that is %s',
  (source, sourceDnode, kind) => {
    expect(verdictOf({ source, sourceDnode, verification: HALF_READ })).toBe(kind);
  },
);

function verdictOf(changed: object): string {
  const { source, sourceDnode, remaining, target, verification } = {
    ...USUAL,
    ...changed,
  };
  const copies = {
    move: { source: 1, target },
    members: { voters: [1, 2] },
    verifications: new Map([[2, verification]]),
    isUsable: (id) => id === 2 || sourceDnode === 'usable',
    isGone: (id) => id === 1 && sourceDnode === 'gone',
    vnode: (id) => (id === 1 ? source : remaining),
  } as Copies;
  return judgeRemainingCopies(copies).kind;
}

test.each([
  [[], SERVING, { kind: 'wait', verifies: [3] }],
  [[[3, READ]], SERVING, { kind: 'verified' }],
  [[], undefined, { verifies: [], why: expect.stringContaining('may need dnode 3') }],
])(
  'while the target is being repaired, a third replica decides: case %#',
  (verifications, third, verdict) => {
    const reports = [SERVING, { ...SERVING, damaged: REPAIRING }, third];
    const copies = {
      move: { source: 1, target: 2 },
      members: { voters: [1, 2, 3] },
      verifications: new Map(verifications),
      vnode: (id) => reports[id - 1],
    } as Copies;
    expect(judgeRemainingCopies(copies)).toMatchObject(verdict);
  },
);
