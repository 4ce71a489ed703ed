import { expect, test } from 'vitest';
import type { ReplicaGroup } from './replica-groups.ts';
import { riskOf, type Outage } from './survival.ts';

const pair = { voters: [1, 2] };
const crash = { isPlanned: false };

test.each<[string, Partial<ReplicaGroup>, Partial<Outage>, 'none' | 'temporary' | 'lasting']>([
  ['one of three', { quorum: 2 }, crash, 'none'],
  ['two of three', {}, { dnodeIds: [1, 2] }, 'lasting'],
  ['one of three while another lags', { inSync: [1, 2] }, {}, 'temporary'],
  ['the one that lags', { inSync: [1, 2] }, { dnodeIds: [3] }, 'none'],
  ['a dnode without a replica', { inSync: [] }, { dnodeIds: [4] }, 'none'],
  ['no leader', { leader: undefined }, {}, 'temporary'],
  ['a sole replica', { voters: [1] }, {}, 'lasting'],
  ['a voter in a move', { moving: [3, 4] }, {}, 'temporary'],
  ['the target of a move', { moving: [3, 4] }, { dnodeIds: [4] }, 'temporary'],
  ['a standby', pair, { ...crash, dnodeIds: [2] }, 'none'],
  ['a stop of the leader of a standby', pair, {}, 'none'],
  ['a crash of the leader of a standby', pair, crash, 'lasting'],
  ['the leader of a standby that lags', { ...pair, inSync: [1] }, {}, 'temporary'],
  ['one of a pair with an arbitrator', pair, { ...crash, arbitrator: 'online' }, 'none'],
  ['one of a pair and its arbitrator', pair, { arbitrator: 'offline' }, 'temporary'],
  ['one of a pair at quorum 2', { ...pair, quorum: 2 }, { arbitrator: 'online' }, 'lasting'],
])('%s', (_, group, outage, expected) => {
  const all = [1, 2, 3];
  const whole = { vgId: 2, replicas: all, voters: all, inSync: all, leader: 1, quorum: 1 };
  const risk = riskOf(
    { ...whole, chosenLeader: undefined, moving: [], ...group },
    { dnodeIds: [1], isPlanned: true, arbitrator: 'none', ...outage },
  );
  expect(risk?.isTemporary).toBe({ none: undefined, temporary: true, lasting: false }[expected]);
});
