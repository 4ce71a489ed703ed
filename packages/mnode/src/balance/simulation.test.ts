/** The planner on simulated clusters with sizes, growth, unequal hosts and hot vgroups. */
import { expect, test } from 'vitest';
import { PlacementSimulator, type SimulatedDatabase } from '../testing/placement-simulator.ts';
import { sumOf } from './shares.ts';

const GIB = 2 ** 30;
const SEEDS = Number(process.env['TDNODE_CASES'] ?? (process.env['TDNODE_FULL'] ? 300 : 20));
const MEASURES = ['bytes', 'rowsPerSecond'] as const;

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
const equalHosts = (count: number, zones = 0) =>
  range(count).map((i) => ({
    id: i + 1,
    diskBytes: 1e4 * GIB,
    hasMnode: i < 3,
    zone: zones === 0 ? '' : `z${i % zones}`,
  }));
const inTurn = (i: number, replica: number, hosts: number): number[] =>
  range(replica).map((n) => 1 + ((i * replica + n) % hosts));
const heldBy = ({ vgroups }: SimulatedDatabase, id: number) =>
  vgroups.filter(({ replicas }) => replicas.includes(id));
const countsOf = (sim: PlacementSimulator, db: SimulatedDatabase): number[] =>
  sim.hosts.map(({ id }) => heldBy(db, id).length);

/** Large clusters get fewer seeds. */
function eachSeed(hosts: number, run: (sim: PlacementSimulator, label: string) => void): void {
  const seeds = Math.ceil(SEEDS / Math.max(1, hosts / 10) ** 2);
  for (let seed = 1; seed <= seeds; seed++) run(new PlacementSimulator(seed), `seed ${seed}`);
}

/** Adds a database on the first hosts, with unequal sizes and some hot vgroups. */
function addRandomDatabase(sim: PlacementSimulator, hosts: number, count: number, isSpread = true) {
  const replica = Math.min(hosts, sim.oneOf([1, 1, 2, 3]));
  const specs = range(Math.ceil(count)).map((i) => ({
    replicas: inTurn(i, replica, hosts),
    bytes: Math.round(sim.between(1, 4) * GIB),
    rowsPerSecond: sim.between(2e4, 4e4) * sim.oneOf([1, 1, 1, 1, 5]),
  }));
  return sim.addDatabase(specs, { isSpread });
}

test.each([2, 3, 5, 8, 20, 60, 200])(
  '%i unequal hosts with growing data come to rest, and no move overfills a disk',
  (count) => {
    let moves = 0;
    eachSeed(count, (sim, label) => {
      sim.hosts = equalHosts(count, sim.oneOf([0, 0, 2, 3, 5])).map((host) => {
        const diskBytes = sim.oneOf([40, 60, 100, 400]) * GIB;
        const foreignBytes = diskBytes * sim.oneOf([0, 0, 0.3, 0.7]);
        return { ...host, diskBytes, foreignBytes, cores: sim.oneOf([2, 4, 4, 16]) };
      });
      for (const isSpread of [true, true, sim.oneOf([true, false])])
        addRandomDatabase(
          sim,
          Math.ceil(count * sim.between(0.5, 1)),
          count * sim.between(0.1, 1.5),
          isSpread,
        );
      for (let round = 0; round < 30; round++) {
        for (const vgroup of sim.vgroups) vgroup.bytes += Math.round(vgroup.rowsPerSecond * 1000);
        if (round === 10) sim.hosts[1] = { ...sim.hosts[1]!, isDropping: count > 3 };
        sim.step();
      }
      sim.settle();
      for (const { usedShare, reason } of sim.moves) {
        const isRequired = /dropped|zone/.test(reason);
        const isRescue = /is \d{3} % full/.test(reason);
        const limit = isRequired ? 0.9 : isRescue ? 0.85 : 0.8;
        expect(usedShare, `${label}: ${reason}`).toBeLessThanOrEqual(limit + 1e-9);
      }
      for (const { replica, vgroups } of sim.databases)
        for (const { replicas } of vgroups) expect(new Set(replicas).size, label).toBe(replica);
      moves += sim.moves.length;
    });
    expect(moves).toBeGreaterThan(0);
  },
);

test.each([2, 3, 5, 8, 20, 60, 200])(
  'at rest on %i hosts, no single move would help much',
  (count) => {
    eachSeed(count, (sim, label) => {
      const cores = count < 8 ? [4] : sim.oneOf([[4], [4, 8]]);
      sim.hosts = equalHosts(count).map((host) => ({ ...host, cores: sim.oneOf(cores) }));
      const db = addRandomDatabase(sim, Math.ceil(count / 2), count * sim.between(2, 5));
      sim.settle();

      // The oracle tries every move off the busiest host.
      const allCores = sumOf(sim.hosts.map((host) => host.cores!));
      const totals = MEASURES.map(
        (measure) => db.replica * sumOf(db.vgroups.map((one) => one[measure])),
      );
      const skewOf = (id: number, vgroups = heldBy(db, id)): number => {
        const shares = MEASURES.map(
          (measure, i) => sumOf(vgroups.map((one) => one[measure])) / totals[i]!,
        );
        return (Math.max(...shares) * allCores) / sim.hosts[id - 1]!.cores!;
      };
      const ranked = sim.hosts
        .map(({ id }) => ({ id, skew: skewOf(id) }))
        .sort((a, b) => b.skew - a.skew);
      const [busiest, ...others] = ranked;
      const own = heldBy(db, busiest!.id);
      let best = busiest!.skew;
      for (const vgroup of own) {
        const relieved = skewOf(
          busiest!.id,
          own.filter((one) => one !== vgroup),
        );
        for (const { id } of others.filter((one) => !vgroup.replicas.includes(one.id)))
          best = Math.min(
            best,
            Math.max(relieved, skewOf(id, [...heldBy(db, id), vgroup]), others[0]!.skew),
          );
      }
      expect(best / busiest!.skew, label).toBeGreaterThan(0.88);
    });
  },
);

test.each([
  [1, 0],
  [2, 0],
  [3, 0],
  [3, 3],
])(
  'from 3 to 6 hosts, replica %i in %i zones copies at most 1.2 times the least possible',
  (replica, zones) => {
    eachSeed(6, (sim, label) => {
      sim.hosts = equalHosts(3, zones);
      const variation = sim.oneOf([0, 0.1, 0.4]);
      const specs = range(sim.oneOf([6, 12, 24, 48])).map((i) => {
        const size = sim.between(1 - variation, 1 + variation);
        return { replicas: inTurn(i, replica, 3), bytes: size * GIB, rowsPerSecond: size * 1e4 };
      });
      const db = sim.addDatabase(specs);
      sim.settle();
      sim.moves.length = 0;
      sim.hosts = equalHosts(6, zones);
      sim.settle();
      const total = replica * sumOf(specs.map(({ bytes }) => bytes));
      expect(sumOf(sim.moves.map(({ bytes }) => bytes)) / (total / 2), label).toBeLessThanOrEqual(
        1.2,
      );
      const largest = Math.max(...db.vgroups.map(({ bytes }) => bytes));
      expect(Math.max(...sim.usedBytes().values()), label).toBeLessThanOrEqual(
        Math.max(largest, (1.3 * total) / 6),
      );
    });
  },
);

test.each([
  [1, 3, 3, [2]],
  [3, 6, 6, [1, 2, 4, 8]],
  [3, 6, 12, [1]],
])(
  'from %i to %i hosts, %i databases copy little more than has to move',
  (from, to, count, vgroups) => {
    eachSeed(to, (sim, label) => {
      sim.hosts = equalHosts(from);
      for (const first of range(count)) {
        const usual = sim.between(0.5, 2);
        const specs = range(sim.oneOf(vgroups)).map((i) => {
          const size = usual * sim.between(0.9, 1.1);
          return {
            replicas: inTurn(first + i, 1, from),
            bytes: size * GIB,
            rowsPerSecond: size * 1e4,
          };
        });
        sim.addDatabase(specs);
      }
      sim.settle();
      sim.moves.length = 0;
      const before = sim.vgroups.map(({ replicas }) => replicas[0]);
      sim.hosts = equalHosts(to);
      sim.settle();
      const bytesOf = (items: readonly { bytes: number }[]) =>
        sumOf(items.map(({ bytes }) => bytes));
      const elsewhere = sim.vgroups.filter(({ replicas }, i) => replicas[0] !== before[i]);
      expect(bytesOf(sim.moves) / bytesOf(elsewhere), label).toBeLessThanOrEqual(1.2);
    });
  },
);

function simulatorOf(hosts: PlacementSimulator['hosts']): PlacementSimulator {
  return Object.assign(new PlacementSimulator(1), { hosts });
}

test('a fourth host without an mnode does not gather a spread database', () => {
  const sim = simulatorOf(equalHosts(4));
  sim.addDatabase(range(3).map((i) => ({ replicas: [i + 1] })));
  sim.settle();
  expect(sim.moves).toEqual([]);
});

test('each database is evened out, and so are those of one vgroup together', () => {
  const sim = simulatorOf(equalHosts(2));
  const databases = [100, 1].map((size) =>
    sim.addDatabase(range(4).map(() => ({ replicas: [1], bytes: size * GIB }))),
  );
  sim.settle();
  expect(databases.map((db) => countsOf(sim, db).join())).toEqual(['2,2', '2,2']);

  const singles = simulatorOf(
    equalHosts(3).map((host) => ({ ...host, cores: host.id === 3 ? 8 : 4 })),
  );
  for (let i = 0; i < 8; i++) singles.addDatabase([{ replicas: [1], bytes: GIB }]);
  singles.settle();
  expect([...singles.usedBytes().values()].map((bytes) => bytes / GIB)).toEqual([2, 2, 4]);
});

test('a database that cannot be more even stays, while another fills the new host', () => {
  const sim = simulatorOf(equalHosts(4));
  const [few] = [3, 24].map((count) =>
    sim.addDatabase(range(count).map((i) => ({ replicas: inTurn(i, 1, 3), bytes: GIB }))),
  );
  sim.settle();
  expect(countsOf(sim, few!)).toEqual([1, 1, 1, 0]);
  expect(sim.moves).toHaveLength(6);
});

test('nothing moves to make up for a database that is about to be split', () => {
  const sim = simulatorOf(equalHosts(2));
  sim.addDatabase([{ replicas: [1], bytes: 10 * GIB }], { isSplitting: true, pause: 'a split' });
  for (const id of [1, 1, 2, 2]) sim.addDatabase([{ replicas: [id], bytes: GIB }]);
  sim.settle();
  expect(sim.moves).toEqual([]);
});

test('shares follow cores, until a disk would be half full', () => {
  const countsWith = (diskGib: number): number[] => {
    const sim = simulatorOf([
      { id: 1, cores: 4, diskBytes: 1000 * GIB },
      { id: 2, cores: 8, diskBytes: diskGib * GIB },
    ]);
    const db = sim.addDatabase(range(12).map(() => ({ replicas: [1], bytes: GIB })));
    sim.settle();
    return countsOf(sim, db);
  };
  expect([100, 6].map((diskGib) => countsWith(diskGib).join())).toEqual(['4,8', '9,3']);
});

test('hot vgroups part, although the bytes are even', () => {
  const sim = simulatorOf(equalHosts(2));
  const db = sim.addDatabase(
    [7e4, 3e4, 7e4, 3e4].map((rowsPerSecond, i) => ({
      replicas: inTurn(i, 1, 2),
      bytes: GIB,
      rowsPerSecond,
    })),
  );
  sim.settle();
  expect(sumOf(heldBy(db, 1).map(({ rowsPerSecond }) => rowsPerSecond))).toBe(1e5);
  expect(sim.moves).toHaveLength(2);
});

test('noise in the write rates moves nothing, nor does a host that restarts', () => {
  const sim = simulatorOf(equalHosts(4));
  sim.addDatabase(range(10).map((i) => ({ replicas: inTurn(i, 1, 4), bytes: GIB })));
  for (let round = 0; round < 100; round++) {
    for (const vgroup of sim.vgroups) vgroup.rowsPerSecond = sim.between(0.95e4, 1.05e4);
    sim.hosts[0] = { ...sim.hosts[0]!, isOnline: round % 10 < 5 };
    sim.step();
  }
  expect(sim.moves).toEqual([]);
});
