/**
 * Runs the simulation for many seeds, and checks that it finds planted bugs. A failing seed is
 * printed with the command that reproduces it. TDNODE_FULL=1 runs more.
 */
import { expect, test } from 'vitest';
import { plantedSimulation } from './planted-simulation.ts';
import { FOUND_PLANTS, QUICK_PLANTS } from './plants.ts';
import { MACHINES } from './process.ts';
import { SeedError, runSeed, type SeedReport } from './run-seed.ts';

const isFull = process.env['TDNODE_FULL'] === '1';
const SEEDS = isFull ? 2000 : 100;
const SEEDS_PER_TEST = 100;
/**
 * A planted bug must be found within this many seeds. Some show in only one seed of a hundred, and
 * any change to the simulation gives each seed another history, so this leaves a wide margin.
 */
const PLANT_SEEDS = 1000;
/** Generous, for a busy machine. No test waits for real time. */
const TIMEOUT_MS = 600_000;

const firstSeeds = Array.from({ length: SEEDS / SEEDS_PER_TEST }, (_, i) => 1 + i * SEEDS_PER_TEST);

function sumOf(
  reports: readonly SeedReport[],
  key: 'failOvers' | 'installs' | 'changes' | 'crashes' | 'damagedFiles' | 'zeroedLogs',
): number {
  return reports.reduce((sum, report) => sum + report[key], 0);
}

test.each(firstSeeds)(
  '100 seeds from %i: nothing acknowledged is lost, all replicas end up equal',
  { timeout: TIMEOUT_MS },
  async (first) => {
    const reports: SeedReport[] = [];
    for (let seed = first; seed < first + SEEDS_PER_TEST; seed++) {
      const report = await runSeed(seed);
      expect(report.acknowledged).toBeGreaterThan(0);
      reports.push(report);
    }
    expect(sumOf(reports, 'failOvers')).toBeGreaterThan(SEEDS_PER_TEST);
    expect(sumOf(reports, 'crashes')).toBeGreaterThan(5 * SEEDS_PER_TEST);
    expect(sumOf(reports, 'installs')).toBeGreaterThan(10);
    expect(sumOf(reports, 'damagedFiles')).toBeGreaterThan(10);
    expect(sumOf(reports, 'zeroedLogs')).toBeGreaterThan(0);
    expect(sumOf(reports, 'changes')).toBeGreaterThan(10);
    for (const kind of MACHINES)
      expect(reports.filter(({ machine }) => machine === kind).length).toBeGreaterThan(3);
    for (const size of [1, 2, 3, 4, 5])
      expect(reports.filter(({ replicas }) => replicas === size).length).toBeGreaterThan(1);
    expect(reports.filter(({ hasArbitrator }) => hasArbitrator).length).toBeGreaterThan(10);
  },
);

test('a seed is deterministic, for every kind of state machine', async () => {
  const seen = new Set<string>();
  for (let seed = 7; seen.size < MACHINES.length; seed++) {
    const lines: string[][] = [];
    for (let run = 0; run < 2; run++) {
      const trace: string[] = [];
      seen.add((await runSeed(seed, { trace: (line) => trace.push(line) })).machine);
      lines.push(trace);
    }
    expect(lines[0]!.length).toBeGreaterThan(100);
    expect(lines[1]).toEqual(lines[0]);
  }
});

test.each(isFull ? FOUND_PLANTS : QUICK_PLANTS)(
  'the planted bug "%s" is found',
  { timeout: TIMEOUT_MS },
  async (plant) => {
    const runPlanted = await plantedSimulation(plant);
    for (let seed = 1; seed <= PLANT_SEEDS; seed++) {
      try {
        await runPlanted(seed);
      } catch (error) {
        // Compare by name, because the planted bundle has its own copy of the class.
        expect((error as Error).name).toBe(SeedError.name);
        return;
      }
    }
    expect.fail(`not found in ${PLANT_SEEDS} seeds`);
  },
);
