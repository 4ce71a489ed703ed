import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { balanceDnode } from '../testing/balance-dnode.ts';
import { planMnodes, type MnodeCandidate } from './mnode-plan.ts';

const dnode = (id: number, more: Partial<MnodeCandidate> = {}): MnodeCandidate => ({
  ...balanceDnode(id),
  isVoter: false,
  ...more,
});
const mnode = (id: number, more: Partial<MnodeCandidate> = {}): MnodeCandidate =>
  dnode(id, { hasMnode: true, isVoter: true, ...more });

const dead = { isOnline: false, isRepairDue: true };

test.each<[string, MnodeCandidate[], ReturnType<typeof planMnodes>]>([
  ['alone', [mnode(1)], undefined],
  ['the second dnode gets an mnode', [mnode(1), dnode(2)], { kind: 'add', dnodeId: 2 }],
  ['a vnode-only dnode gets no mnode', [mnode(1), dnode(2, { takesMnode: false })], undefined],
  [
    'an mnode-only dnode gets an mnode',
    [mnode(1), dnode(2, { takesVnodes: false })],
    { kind: 'add', dnodeId: 2 },
  ],
  ['an offline dnode gets no mnode', [mnode(1), dnode(2, { isOnline: false })], undefined],
  ['three mnodes are enough', [mnode(1), mnode(2), mnode(3), dnode(4)], undefined],
  [
    'a replacement is added before a dropping mnode is removed',
    [mnode(1), mnode(2, { isDropping: true }), mnode(3), dnode(4)],
    { kind: 'add', dnodeId: 4 },
  ],
  [
    'a dropping mnode is removed once it is replaced',
    [mnode(1), mnode(2, { isDropping: true }), mnode(3), mnode(4)],
    { kind: 'remove', dnodeId: 2 },
  ],
  [
    'a dropping mnode is removed if there is no replacement',
    [mnode(1), mnode(2, { isDropping: true })],
    { kind: 'remove', dnodeId: 2 },
  ],
  [
    'an offline mnode remains an mnode',
    [mnode(1), mnode(2, { isOnline: false }), mnode(3), dnode(4)],
    undefined,
  ],
  ['a drained dnode gets no mnode', [mnode(1), dnode(2, { isDrained: true })], undefined],
  ['a dead mnode stays without a replacement', [mnode(1), mnode(2, dead), mnode(3)], undefined],
  [
    'a dead mnode stays until its replacement votes',
    [mnode(1), mnode(2, dead), mnode(3), mnode(4, { isVoter: false })],
    undefined,
  ],
  [
    'a replacement that dies is given up',
    [mnode(1), mnode(2, dead), mnode(3), mnode(4, { isVoter: false, isOnline: false })],
    { kind: 'remove', dnodeId: 4 },
  ],
  [
    'a replacement is given up if the mnode returns first',
    [mnode(1), mnode(2, { isVoter: false }), mnode(3), mnode(4)],
    { kind: 'remove', dnodeId: 2 },
  ],
  ['too many mnodes', [mnode(1), mnode(2), mnode(3), mnode(4)], { kind: 'remove', dnodeId: 4 }],
])('%s', (_, dnodes, expected) => {
  expect(planMnodes(dnodes, 3, 1)).toEqual(expected);
});

test('on random clusters, the mnodes come to rest on live dnodes in as many zones as possible', () => {
  const zones = (dnodes: readonly MnodeCandidate[]): number =>
    new Set(dnodes.map(({ zone, id }) => zone || id)).size;
  for (let seed = 1; seed <= 300; seed++) {
    const random = seededRandom(seed);
    const upTo = (n: number): number => Math.floor(random.next() * n);
    const [wanted, before, deadId] = [1 + upTo(3), 1 + upTo(3), 2 + upTo(4)];
    const dnodes = Array.from({ length: 4 + upTo(4) }, (_, i) => {
      const more = { zone: ['a', 'a', 'b', 'c', ''][upTo(5)]!, ...(i + 1 === deadId && dead) };
      return i < before ? mnode(i + 1, more) : dnode(i + 1, more);
    });
    for (let step = 0; step < 8; step++) {
      const change = planMnodes(dnodes, wanted, 1);
      if (change === undefined) break;
      const hasMnode = change.kind === 'add';
      dnodes[change.dnodeId - 1] = { ...dnodes[change.dnodeId - 1]!, hasMnode, isVoter: hasMnode };
    }
    const live = dnodes.filter(({ isOnline }) => isOnline);
    const mnodes = live.filter(({ hasMnode }) => hasMnode);
    expect([planMnodes(dnodes, wanted, 1), mnodes.length, zones(mnodes)], `seed ${seed}`).toEqual([
      undefined,
      wanted,
      Math.min(wanted, zones(live)),
    ]);
  }
});
