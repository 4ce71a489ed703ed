/** Checks where vnodes end up and that they stay there, by applying plans until none is left. */
import { seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { planNewVgroups } from '../allocate/new-vgroups.ts';
import { balanceDnode as dnode } from '../testing/balance-dnode.ts';
import type { BalanceDnode } from './eligibility.ts';
import {
  balanceDatabase,
  balanceInput,
  balanceVgroup,
  withDisk,
} from '../testing/balance-input.ts';
import { MOVES_PER_DNODE } from './draft.ts';
import type * as planned from './input.ts';
import { Layout } from './layout.ts';
import { planBalance as planLayout } from './plan.ts';

/** Each vgroup here is a database of its own, with `wanted` replicas. */
type BalanceVgroup = planned.BalanceVgroup & { wanted: number; isSpread?: boolean };
type BalanceInput = { dnodes: BalanceDnode[]; vgroups: BalanceVgroup[]; isBalancing: boolean };

function planBalance({ dnodes, vgroups, isBalancing }: BalanceInput) {
  const databases = vgroups.map(({ wanted, isSpread = false, ...one }) =>
    balanceDatabase([one], { name: `d${one.vgId}`, replica: wanted, isSpread, isBalancing }),
  );
  const moves = planLayout(Layout.of(balanceInput(dnodes, databases)));
  return moves.map(({ vgId, target, source }) => ({ vgId, target, source }));
}

const idle = { cpu: 0, memory: 0, disk: 0, bandwidth: 0 };

function vgroup(
  vgId: number,
  replicas: number[],
  more: Partial<BalanceVgroup> = {},
): BalanceVgroup {
  return { wanted: replicas.length, ...balanceVgroup(vgId, replicas, more) };
}

const many = (count: number, replicas: number[]): BalanceVgroup[] =>
  Array.from({ length: count }, (_, i) => vgroup(i + 2, replicas));

function inputOf(
  dnodes: BalanceDnode[],
  vgroups: BalanceVgroup[],
  isBalancing = true,
): BalanceInput {
  return { dnodes, vgroups, isBalancing };
}

function moved(
  { replicas, ...rest }: BalanceVgroup,
  { target, source }: planned.MoveGoal,
): BalanceVgroup {
  const after = replicas.filter((id) => id !== source);
  if (target !== 0) after.push(target);
  return { ...rest, replicas: after, leader: after[0], lost: [], strays: [], move: undefined };
}

/** Applies plans until none is left. Throws if they do not converge. */
function settle(input: BalanceInput): {
  readonly vgroups: BalanceVgroup[];
  readonly moves: number;
} {
  let vgroups = [...input.vgroups];
  let moves = 0;
  for (let round = 0; round < 1000; round++) {
    const plan = planBalance({ ...input, vgroups });
    if (plan.length === 0) return { vgroups, moves };
    moves += plan.length;
    vgroups = vgroups.map((one) => {
      const move = plan.find(({ vgId }) => vgId === one.vgId);
      return move === undefined ? one : moved(one, move);
    });
  }
  throw new Error('the balance finds no end');
}

function counts(dnodes: readonly BalanceDnode[], vgroups: readonly BalanceVgroup[]): number[] {
  return dnodes.map(({ id }) => vgroups.filter(({ replicas }) => replicas.includes(id)).length);
}

const scripts: readonly {
  readonly name: string;
  readonly dnodes: BalanceDnode[];
  readonly vgroups: BalanceVgroup[];
  readonly isBalancing?: boolean;
  readonly vnodes: number[];
  readonly moves: number;
}[] = [
  {
    name: 'ten vnodes, a second host with an mnode joins: 5:5',
    dnodes: [dnode(1, { hasMnode: true }), dnode(3, { hasMnode: true })],
    vgroups: many(10, [1]),
    vnodes: [5, 5],
    moves: 5,
  },
  {
    name: 'an mnode counts as four vnodes: 2:6',
    dnodes: [dnode(1, { hasMnode: true }), dnode(2)],
    vgroups: many(8, [1]),
    vnodes: [2, 6],
    moves: 6,
  },
  {
    name: 'twice the cores take twice the vnodes',
    dnodes: [dnode(1, { cores: 8 }), dnode(2)],
    vgroups: many(9, [2]),
    vnodes: [6, 3],
    moves: 6,
  },
  {
    name: 'balance 0 disables automatic moves',
    dnodes: [dnode(1), dnode(2)],
    vgroups: many(4, [1]),
    isBalancing: false,
    vnodes: [4, 0],
    moves: 0,
  },
  {
    name: 'a dropping dnode is emptied, also with balance 0',
    dnodes: [dnode(1), dnode(2, { isDropping: true }), dnode(3)],
    vgroups: many(4, [2]),
    isBalancing: false,
    vnodes: [2, 0, 2],
    moves: 4,
  },
  {
    name: 'an offline dropping dnode is removed from vgroups that have a leader',
    dnodes: [dnode(1), dnode(2, { isDropping: true, isOnline: false }), dnode(3), dnode(4)],
    vgroups: [vgroup(2, [1, 2, 3]), vgroup(3, [2], { leader: undefined })],
    vnodes: [1, 1, 1, 1],
    moves: 1,
  },
  {
    name: 'on a tie, the newest dnode receives the vnodes of a dropping dnode, as with new vgroups',
    dnodes: [dnode(1), dnode(2, { isDropping: true }), dnode(3), dnode(4)],
    vgroups: [vgroup(2, [3, 2])],
    vnodes: [0, 0, 1, 1],
    moves: 1,
  },
  {
    name: 'a dnode with a full disk is emptied and receives no vnodes, for balance or as new replicas',
    dnodes: [dnode(1, { load: { ...idle, disk: 100 } }), dnode(2), dnode(3)],
    vgroups: [...many(4, [1]), vgroup(9, [2], { wanted: 3 })],
    vnodes: [0, 3, 3],
    moves: 5,
  },
  {
    name: 'replica 1 to 3',
    dnodes: [dnode(1), dnode(2), dnode(3)],
    vgroups: [vgroup(2, [1], { wanted: 3 }), vgroup(3, [2], { wanted: 3 })],
    vnodes: [2, 2, 2],
    moves: 4,
  },
  {
    name: 'replica 3 to 1 removes from the most loaded dnodes, never the leader',
    dnodes: [dnode(1), dnode(2), dnode(3)],
    vgroups: [vgroup(2, [1, 2, 3], { wanted: 1 })],
    vnodes: [1, 0, 0],
    moves: 2,
  },
  {
    name: 'more replicas than dnodes: one replica per dnode',
    dnodes: [dnode(1), dnode(2)],
    vgroups: [vgroup(2, [1], { wanted: 3 })],
    vnodes: [1, 1],
    moves: 1,
  },
  {
    name: 'role 1 dnodes and offline dnodes receive no vnodes',
    dnodes: [dnode(1), dnode(2, { takesVnodes: false }), dnode(3, { isOnline: false }), dnode(4)],
    vgroups: many(4, [1]),
    vnodes: [2, 0, 0, 2],
    moves: 2,
  },
  {
    name: 'a lost replica is removed and recreated',
    dnodes: [dnode(1), dnode(2), dnode(3)],
    vgroups: [vgroup(2, [1, 2, 3], { lost: [2] })],
    vnodes: [1, 1, 1],
    moves: 2,
  },
  {
    name: 'a stray learner is removed',
    dnodes: [dnode(1), dnode(2)],
    vgroups: [vgroup(2, [1], { strays: [2] })],
    vnodes: [1, 0],
    moves: 1,
  },
  {
    name: 'disks at 76, 76 and 81 % cause no move',
    dnodes: [76, 76, 81].map((used, i) => dnode(i + 1, withDisk(100, used))),
    vgroups: Array.from({ length: 12 }, (_, i) => vgroup(i + 2, [1 + (i % 3)], { bytes: 12 })),
    vnodes: [4, 4, 4],
    moves: 0,
  },
  {
    name: 'vnodes stay on a disk that other files have filled',
    dnodes: [dnode(1, withDisk(1e6, 9e5)), dnode(2, withDisk(1e6, 0))],
    vgroups: [vgroup(2, [1], { bytes: 9 }), vgroup(3, [2], { bytes: 9 })],
    vnodes: [1, 1],
    moves: 0,
  },
  {
    name: 'small vnodes still spread over dnodes that share a nearly full disk',
    dnodes: [1, 2].map((id) => dnode(id, withDisk(1e6, 9.5e5))),
    vgroups: [vgroup(2, [1], { bytes: 9 }), vgroup(3, [1], { bytes: 9 })],
    vnodes: [1, 1],
    moves: 1,
  },
  {
    name: 'high CPU load triggers no moves, since moves cause CPU load',
    dnodes: [dnode(1, { load: { ...idle, cpu: 99 } }), dnode(2)],
    vgroups: [...many(2, [1]), vgroup(9, [2]), vgroup(10, [2])],
    vnodes: [2, 2],
    moves: 0,
  },
];

test.each(scripts)('$name', ({ dnodes, vgroups, isBalancing, vnodes, moves }) => {
  const end = settle(inputOf(dnodes, vgroups, isBalancing));
  expect(counts(dnodes, end.vgroups)).toEqual(vnodes);
  expect(end.moves).toBe(moves);
});

test('plans concurrent moves up to the per-dnode limit, counting running ones', () => {
  const dnodes = [dnode(1), dnode(2)];
  const vgroups = many(40, [1]);
  const plan = planBalance(inputOf(dnodes, vgroups));
  expect(plan).toHaveLength(MOVES_PER_DNODE);
  const running = vgroups.map((one, i) => ({ ...one, move: i < 5 ? plan[i] : undefined }));
  expect(planBalance(inputOf(dnodes, running))).toEqual([]);
});

test('dropped dnodes and replica counts take priority over balancing', () => {
  const dnodes = [dnode(1), dnode(2, { isDropping: true }), dnode(3)];
  const plan = planBalance(inputOf(dnodes, [...many(8, [1]), vgroup(20, [2])]));
  expect(plan).toEqual([{ vgId: 20, target: 3, source: 2 }]);
});

test('plans converge on random clusters, keep replicas on distinct dnodes, and empty dropping dnodes', () => {
  const random = seededRandom(20_210_726);
  const upTo = (n: number): number => Math.floor(random.next() * n);
  for (let run = 0; run < 300; run++) {
    const dnodes = Array.from({ length: 2 + upTo(5) }, (_, i) =>
      dnode(i + 1, {
        cores: 1 + upTo(8),
        hasMnode: upTo(2) === 0,
        isDropping: i > 1 && upTo(5) === 0,
        takesVnodes: i < 2 || upTo(6) > 0,
        isOnline: i < 2 || upTo(6) > 0,
      }),
    );
    const vgroups = Array.from({ length: upTo(30) }, (_, i) => {
      const shuffled = dnodes.map(({ id }) => id).sort(() => random.next() - 0.5);
      const replicas = shuffled.slice(0, 1 + upTo(Math.min(3, dnodes.length)));
      return vgroup(i + 2, replicas, { wanted: 1 + upTo(2) });
    });
    const end = settle(inputOf(dnodes, vgroups));
    for (const { replicas, wanted } of end.vgroups) {
      expect(new Set(replicas).size).toBe(replicas.length);
      expect(replicas.length).toBeLessThanOrEqual(Math.max(wanted, 1));
      for (const id of replicas) expect(dnodes[id - 1]!.isDropping).toBe(false);
    }
  }
});

test('a vgroup with a surplus replica removes the damaged one, even if it is the leader', () => {
  const spare = vgroup(2, [1, 2], { wanted: 1, damaged: [1] });
  const plan = planBalance(inputOf([dnode(1), dnode(2)], [spare]));
  expect(plan).toEqual([{ vgId: 2, target: 0, source: 1 }]);
});

const dead = { isOnline: false, isRepairDue: true };

test('a repair is limited in rate, and waits for a busy dnode in the right zone', () => {
  const dnodes = ['a', 'b', 'c', 'c', 'a'].map((zone, i) =>
    dnode(i + 1, { zone, ...(i === 2 && dead) }),
  );
  const busy = vgroup(99, [1], { move: { source: 1, target: 4 } });
  const plan = planBalance(inputOf(dnodes, [...many(20, [1, 2, 3]), busy]));
  expect(plan.map(({ target }) => target)).toEqual(Array(MOVES_PER_DNODE - 1).fill(4));
});

test('a repair copies only what fits, and never just removes a replica', () => {
  const dnodes = [dnode(1), dnode(2), dnode(3, dead), dnode(4, withDisk(1000, 650))];
  const vgroups = [300, 200, 100, 50].map((bytes, i) => vgroup(i + 2, [1, 2, 3], { bytes }));
  expect(planBalance(inputOf(dnodes, vgroups)).map(({ vgId }) => vgId)).toEqual([3, 5]);
  expect(planBalance(inputOf(dnodes.slice(0, 3), vgroups))).toEqual([]);
});

test('a surplus replica leaves an offline dnode rather than a drained one', () => {
  const dnodes = [dnode(1), dnode(2, { isDrained: true }), dnode(3, { isOnline: false })];
  const plan = planBalance(inputOf(dnodes, [vgroup(2, [1, 2, 3], { wanted: 2 })]));
  expect(plan).toEqual([{ vgId: 2, target: 0, source: 3 }]);
});

test('on random clusters, new and moved vgroups span as many zones as they can, and avoid dead and drained dnodes', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = seededRandom(seed);
    const upTo = (n: number): number => Math.floor(random.next() * n);
    const labels = ['a', 'b', 'c', ''].slice(0, 1 + upTo(4));
    const draw = (id: number, more = {}): BalanceDnode =>
      dnode(id, {
        zone: labels[upTo(labels.length)]!,
        cores: 1 + upTo(8),
        hasMnode: upTo(3) === 0,
        ...more,
      });
    const sound = Array.from({ length: 3 + upTo(6) }, (_, i) => draw(i + 1));
    const ids = sound.map(({ id }) => id);
    const dnodes = [...sound, draw(20, dead), draw(21, { isDrained: true })];
    const zones = (replicas: readonly number[]): number =>
      new Set(replicas.map((id) => sound[id - 1]!.zone || id)).size;
    const expectSpread = (replicas: readonly number[], wanted: number): void => {
      expect(replicas, `seed ${seed}`).toHaveLength(wanted);
      expect(
        ids.filter((id) => replicas.includes(id)),
        `seed ${seed}`,
      ).toHaveLength(wanted);
      expect(zones(replicas), `seed ${seed}`).toBe(Math.min(wanted, zones(ids)));
    };

    const vgroups = Array.from({ length: upTo(20) }, (_, i) => {
      const replicas = ids.toSorted(() => random.next() - 0.5).slice(0, 1 + upTo(3));
      if (upTo(3) === 0) replicas.push(20);
      return vgroup(i + 2, replicas, { wanted: 1 + upTo(3), isSpread: upTo(4) === 0 });
    });
    const end = settle(inputOf(dnodes, vgroups, upTo(2) === 0));
    for (const { replicas, wanted } of end.vgroups) expectSpread(replicas, wanted);

    const replica = 1 + upTo(3);
    const db = { name: 'new', replica, isSpread: upTo(2) === 0 };
    const input = balanceInput(dnodes, [balanceDatabase(end.vgroups, { isSpread: false })]);
    for (const replicas of planNewVgroups(input, { db, loads: many(3, []), least: replica })!)
      expectSpread(replicas, replica);
  }
});

test('a full disk sheds the smallest vnode that is enough, and only to a disk that stays uncrowded', () => {
  const vgroups = [30, 8, 2].map((bytes, i) => vgroup(i + 2, [1], { bytes }));
  const planWith = (used: number) => {
    const other = dnode(2, { ...withDisk(100, used), hasMnode: true });
    return planBalance(inputOf([dnode(1, withDisk(100, 90)), other], vgroups)).map(
      ({ vgId }) => vgId,
    );
  };
  expect([10, 75, 79].map(planWith)).toEqual([[3], [4], []]);
});

test.each([
  ['a dropped dnode', { isDropping: true }, 1],
  ['a raised replica count', {}, 2],
])(
  'the copies for %s stop at the limit of their target, and at its reserve',
  (_, first, wanted) => {
    const vgroups = [2, 3, 4, 5].map((vgId) => vgroup(vgId, [1], { bytes: 10, wanted }));
    const copiesWith = (reserveBytes: number) => {
      const target = dnode(2, { ...withDisk(100, 65), reserveBytes });
      return planBalance(inputOf([dnode(1, first), target], vgroups)).length;
    };
    expect([0, 20].map(copiesWith)).toEqual([2, 1]);
  },
);
