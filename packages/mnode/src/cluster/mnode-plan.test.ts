import { expect, test } from 'vitest';
import { planMnodes, type MnodeCandidate } from './mnode-plan.ts';

const dnode = (id: number, more: Partial<MnodeCandidate> = {}): MnodeCandidate => ({
  id,
  role: 0,
  canStore: true,
  isDropping: false,
  hasMnode: false,
  ...more,
});
const mnode = (id: number, more: Partial<MnodeCandidate> = {}): MnodeCandidate =>
  dnode(id, { hasMnode: true, ...more });

test.each<[string, MnodeCandidate[], ReturnType<typeof planMnodes>]>([
  ['alone', [mnode(1)], undefined],
  ['the second dnode gets an mnode', [mnode(1), dnode(2)], { kind: 'add', dnodeId: 2 }],
  ['a vnode-only dnode gets no mnode', [mnode(1), dnode(2, { role: 2 })], undefined],
  [
    'an mnode-only dnode gets an mnode',
    [mnode(1), dnode(2, { role: 1 })],
    { kind: 'add', dnodeId: 2 },
  ],
  ['an offline dnode gets no mnode', [mnode(1), dnode(2, { canStore: false })], undefined],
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
    [mnode(1), mnode(2, { canStore: false }), mnode(3), dnode(4)],
    undefined,
  ],
  ['too many mnodes', [mnode(1), mnode(2), mnode(3), mnode(4)], { kind: 'remove', dnodeId: 4 }],
])('%s', (_, dnodes, expected) => {
  expect(planMnodes(dnodes, 3, 1)).toEqual(expected);
});
