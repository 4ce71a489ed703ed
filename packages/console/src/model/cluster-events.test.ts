/** Events, tiles and state updates, from fixed cluster states. */
import { expect, test } from 'vitest';
import { applyMessage, type ClusterState, type Dnode, type Vnode } from './cluster-state.ts';
import { clusterEventsOf, addEvents } from './cluster-events.ts';
import { dnodeCardsOf } from './dnode-cards.ts';

const dnode = (endPoint: string): Dnode => ({
  endPoint,
  status: 'ready',
  reason: '',
  role: 'any',
  mnode: '',
  cores: 2,
  cpu: 1,
  memory: 1,
  disk: 1,
  created: 0,
});

const vnode = (vgId: number, on: number, more: Partial<Vnode> = {}): Vnode => ({
  vgId,
  dnode: on,
  db: 'power',
  role: 'master',
  tables: 100,
  rows: 1,
  bytes: 1,
  version: 10,
  lag: 0,
  damage: '',
  move: '',
  ...more,
});

const state = (...vnodes: Vnode[]): ClusterState => ({
  here: {},
  dnodes: { 1: dnode('a:1'), 2: dnode('b:1') },
  databases: {
    log: { name: 'log', created_time: 1 },
    power: { name: 'power', created_time: 2 },
  },
  vnodes: Object.fromEntries(vnodes.map((one) => [`${one.vgId}@${one.dnode}`, one])),
  statements: {},
  disks: {},
  peers: {},
  memory: {},
  compaction: {},
});

test('vnodes that move together produce one event per step', () => {
  const before = state(vnode(2, 1), vnode(3, 1));
  const under = state(
    ...[2, 3].flatMap((id) => [
      vnode(id, 1, { move: 'out' }),
      vnode(id, 2, { move: 'in', role: 'syncing' }),
    ]),
  );
  const after = state(vnode(2, 2), vnode(3, 2));
  const list = [
    [before, under],
    [under, after],
  ].reduce(
    (all, [from, to], i) => addEvents(all, clusterEventsOf(from!, to!, i * 500)),
    [] as ReturnType<typeof addEvents>,
  );
  expect(list).toEqual([
    { at: 500, kind: 'moved', vgIds: [2, 3], from: 'a:1', to: 'b:1' },
    { at: 0, kind: 'copying', vgIds: [2, 3], from: 'a:1', to: 'b:1' },
  ]);
});

test('a tile has its database’s colour, an area that reflects its size, and its copy progress', () => {
  const [a, b] = dnodeCardsOf(
    state(
      vnode(2, 1),
      vnode(3, 1, { tables: 25, db: 'log' }),
      vnode(2, 2, { move: 'in', lag: 30 }),
    ),
    'tables',
  );
  expect(a!.tiles.map(({ colour }) => colour)).toEqual([0, -1]);
  expect(a!.tiles[0]!.edge).toBeGreaterThan(a!.tiles[1]!.edge);
  expect(b!.tiles[0]!.progress).toBe(0.25);
});

test('an update sets some entries and drops others', () => {
  const before = state(vnode(2, 1), vnode(3, 1));
  const drop = { vnodes: ['2@1'] };
  const after = applyMessage(before, {
    n: 2,
    at: 0,
    set: { vnodes: { '2@2': vnode(2, 2) } },
    drop,
  });
  expect(Object.keys(after.vnodes).sort()).toEqual(['2@2', '3@1']);
  expect(after.dnodes).toBe(before.dnodes);
});
