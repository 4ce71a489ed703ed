/**
 * One of three dnodes gets a bad disk while clients work through all of them, at `quorum 2`. Each
 * table must stay linearizable. While the fault lasts, the sick dnode must not be ready, and every
 * kind of request must succeed again through the others. Afterwards it must return by itself.
 *
 * TDNODE_MODEL_SECONDS makes it a timed run, which needs a quiet machine: it goes
 * through every fault in every role, and limits the time to recover. TDNODE_MODEL_SEED fixes the
 * choices, not their timing. TDNODE_MODEL_STEPS keeps only the steps whose names contain it.
 */
import { Dice, expectEqualReplicas } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { DISK_STATES, faultyTaosd } from '../../faulty-disk/faulty-disk.ts';
import { ROLES, runDiskFault, type DiskFault } from './disk-fault.ts';
import { loseDeleteResponse, loseUncommittedRow, silenceLeader } from './races.ts';
import { Site } from './site.ts';

const SEED = Number(process.env['TDNODE_MODEL_SEED'] ?? 1);
const SECONDS = Number(process.env['TDNODE_MODEL_SECONDS'] ?? 0);
const STEP_FILTER = process.env['TDNODE_MODEL_STEPS'] ?? '';
const IS_TIMED = SECONDS > 0;
/** A timed run has the default. Other runs share the machine, which would cause elections. */
const ELECTION_TIMEOUT_MS = IS_TIMED ? 1000 : 2000;
const MAX_RECOVERY_MS = 15_000;
const MAX_HOLD_MS = 15_000;

interface Step {
  readonly name: string;
  readonly run: (site: Site, dice: Dice, slowestMs: Map<string, number>) => Promise<void>;
}

const LOST_ROW: Step = {
  name: 'lost uncommitted row',
  run: (site, dice) => loseUncommittedRow(site, dice.pick(site.tables)!),
};
const LOST_RESPONSE: Step = {
  name: 'lost response to a delete',
  run: (site, dice) => loseDeleteResponse(site, dice.pick(site.tables)!),
};
const SILENT_LEADER: Step = {
  name: 'silent leader',
  run: (site, dice) => silenceLeader(site, dice.pick(site.tables)!),
};
const FAULTY_STATES = DISK_STATES.filter((state) => state !== 'sound');
const ALL_STEPS = [
  ...FAULTY_STATES.flatMap((state) => ROLES.map((role) => faultStep(state, role))),
  LOST_ROW,
  LOST_RESPONSE,
  SILENT_LEADER,
];

/** Each run has its own cluster. `steps` are for a run that is not timed. */
const RUNS = [
  {
    seed: SEED,
    walOptions: 'wal 2 fsync 0',
    steps: [
      faultStep('full', 'leader'),
      faultStep('sync hangs', 'mnode leader'),
      faultStep('sync fails', 'leader'),
      faultStep('all fails', 'follower'),
      LOST_ROW,
    ],
  },
  {
    seed: SEED + 1,
    walOptions: 'wal 1',
    steps: [
      SILENT_LEADER,
      LOST_RESPONSE,
      faultStep('full', 'follower'),
      faultStep('read-only', 'mnode leader'),
      faultStep('writes hang', 'leader'),
      faultStep('slow', 'leader'),
    ],
  },
];

function faultStep(state: DiskFault['state'], role: DiskFault['role']): Step {
  const name = `${state} on the ${role}`;
  const run: Step['run'] = async (site, dice, slowestMs) => {
    const holdMs = IS_TIMED ? dice.below(MAX_HOLD_MS) : 0;
    const { probes, wasAlwaysReady } = await runDiskFault(site, { state, role, holdMs }, dice);
    const slowest = probes.toSorted((a, b) => b.recoveryMs - a.recoveryMs)[0]!;
    slowestMs.set(name, Math.max(slowestMs.get(name) ?? 0, slowest.recoveryMs));
    if (!IS_TIMED) return;
    // These failures leave the cluster usable, so the run goes on and reports them all.
    const message = `${name}: ${slowest.name} (last error: ${slowest.lastError ?? 'none'})`;
    expect.soft(slowest.recoveryMs, message).toBeLessThanOrEqual(MAX_RECOVERY_MS);
    if (state !== 'slow') return;
    const errors = probes.flatMap(({ lastError }) => lastError ?? []);
    expect.soft({ wasAlwaysReady, errors }, name).toEqual({ wasAlwaysReady: true, errors: [] });
  };
  return { name, run };
}

/** The steps once, or in a timed run, shuffled again and again for its share of the time. */
function* schedule(steps: readonly Step[], dice: Dice): Generator<Step> {
  if (!IS_TIMED) return yield* steps;
  const endsAt = Date.now() + (SECONDS * 1000) / RUNS.length;
  let rest: Step[] = [];
  while (Date.now() < endsAt) {
    if (rest.length === 0) rest = dice.shuffled(steps);
    yield rest.pop()!;
  }
}

test.for(RUNS)(
  'one sick host of three, with $walOptions and seed $seed',
  { timeout: (SECONDS + 1200) * 1000 },
  async ({ seed, walOptions, steps }, context) => {
    const matching = ALL_STEPS.filter(({ name }) => name.includes(STEP_FILTER));
    expect(matching, `steps with "${STEP_FILTER}"`).not.toEqual([]);
    const chosen = IS_TIMED || STEP_FILTER !== '' ? matching : steps;
    const site = await Site.start(faultyTaosd(context), ELECTION_TIMEOUT_MS, walOptions);
    const dice = new Dice(seed);
    const slowestMs = new Map<string, number>();
    try {
      for (const { name, run } of schedule(chosen, dice)) {
        process.stdout.write(`${new Date().toISOString()} sick host: ${name}\n`);
        await run(site, dice, slowestMs);
      }
    } finally {
      const lines = Array.from(
        slowestMs,
        ([name, ms]) => `  ${name}: ${(ms / 1000).toFixed(1)} s\n`,
      );
      process.stdout.write(`slowest recovery with ${walOptions}:\n${lines.toSorted().join('')}`);
    }
    await expectEqualReplicas(site.dnodes[0]!, 'd');
  },
);
