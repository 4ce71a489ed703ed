/** The repair commands for status reports that differ from the sdb. */
import { optionsHash, type StatusReport, type VnodeReport } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { applyRecord } from '../sdb/apply.ts';
import { emptyState } from '../sdb/state.ts';
import { repairCommands } from './status-response.ts';
import { Liveness } from './liveness.ts';
import { defaultParameters } from './parameters.ts';
import type { ClusterView } from './view.ts';

const options = { ...defaultMnodeConfig.dbDefaults, replica: 3 };

/** Four dnodes; vgroup 2 of `d` is on 1, 2 and 3. */
function viewOf(reports: readonly StatusReport[]): ClusterView {
  const state = emptyState();
  applyRecord(state, { kind: 'cluster', id: 'c', created: 0 });
  for (const id of [1, 2, 3, 4]) {
    const dnode = { id, endPoint: `h${id}:6030`, created: 0, role: 0 as const };
    applyRecord(state, {
      kind: 'putDnode',
      dnode: { ...dnode, isDropping: false, hasJoined: true },
    });
  }
  applyRecord(state, { kind: 'putDb', name: 'd', created: 0, options });
  applyRecord(state, { kind: 'addVgroup', db: 'd', vgId: 2, replicas: [1, 2, 3] });
  const liveness = new Liveness({ cluster: defaultParameters, version: '2.1.2.0' });
  for (const report of reports) liveness.onStatus(state, report, 0);
  return { state, liveness, self: 1 };
}

function vnode(
  role: VnodeReport['role'],
  version: number,
  more: Partial<VnodeReport> = {},
): VnodeReport {
  const sizes = { tables: 0, rows: 0, points: 0, storage: 0 };
  return {
    vgId: 2,
    replicaId: 0,
    role,
    term: 1,
    version,
    ...sizes,
    optionsHash: optionsHash(options),
    ...more,
  };
}

const { optionsHash: _unknown, ...unconfigured } = vnode('unsynced', 0, { damage: 'config.json' });

const report = (dnodeId: number, ...vnodes: VnodeReport[]): StatusReport => ({
  dnodeId,
  endPoint: `h${dnodeId}:6030`,
  clusterId: 'c',
  version: '2.1.2.0',
  cores: 2,
  role: 0,
  load: { cpu: 0, memory: 0, disk: 0, bandwidth: 0 },
  parameters: defaultParameters,
  vnodes,
});

const members = { version: 5, voters: [1, 2, 3], learners: [] };
const leader = vnode('master', 9, { members });
const follower = vnode('slave', 9);

test.each<[string, number, StatusReport[], string[]]>([
  [
    'all replicas match the metadata',
    2,
    [report(1, leader), report(2, follower), report(3, follower)],
    [],
  ],
  ['a new vgroup: its vnode is created', 3, [report(1), report(2), report(3)], ['create']],
  [
    'another replica has data: an empty replica must not vote',
    3,
    [report(1, leader), report(2, follower), report(3)],
    [],
  ],
  ['an offline replica may have data', 3, [report(1), report(3)], []],
  [
    'outdated options',
    2,
    [report(1, leader), report(2, { ...follower, optionsHash: 7 })],
    ['alter'],
  ],
  ['a vgroup that was dropped', 4, [report(4, { ...follower, vgId: 1 }), report(4)], []],
  [
    'a surplus vnode, confirmed by the leader',
    4,
    [report(1, leader), report(4, follower)],
    ['drop'],
  ],
  [
    'a surplus vnode, with no leader to confirm it',
    4,
    [report(1, follower), report(4, follower)],
    [],
  ],
  [
    'a vnode that is in the Raft configuration but not yet in the metadata',
    4,
    [
      report(1, vnode('master', 9, { members: { ...members, voters: [1, 2, 3, 4] } })),
      report(4, follower),
    ],
    [],
  ],
  [
    'a quarantined vnode that cannot read its configuration',
    2,
    [report(2, unconfigured)],
    ['alter'],
  ],
  [
    'an unknown vgroup: the metadata is older than the vnode',
    4,
    [report(4, { ...follower, vgId: 90 })],
    [],
  ],
])('%s', (_, dnodeId, reports, kinds) => {
  const last = reports.findLast((one) => one.dnodeId === dnodeId)!;
  const commands = repairCommands(viewOf(reports), dnodeId, last, ({ db, vgroup }) => ({
    vgId: vgroup.vgId as never,
    db: db.name,
    options: db.options,
    replicas: [],
  }));
  expect(commands.map(({ kind }) => kind)).toEqual(kinds);
});
