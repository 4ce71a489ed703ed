/** One round of the test: a dnode's disk goes bad under load, the other dnodes take over, and the disk returns. */
import { pause, until, Dice } from '@tdnode/testkit';
import { expect } from 'vitest';
import { setDisk, type DiskState } from '../../faulty-disk/faulty-disk.ts';
import type { Taosd } from '../../harness.ts';
import { History } from './history.ts';
import { Probe } from './probe.ts';
import { FAULT_LIMIT_MS, isReady, repeatDuring, type Site } from './site.ts';

const CLIENT_PACE_MS = 30;
const PROBE_PACE_MS = 250;
/** The clients work this long before the fault. */
const CALM_MS = 500;

/** The leader and the follower are those of vgroups. */
export const ROLES = ['leader', 'follower', 'mnode leader'] as const;

export interface DiskFault {
  readonly state: DiskState;
  readonly role: (typeof ROLES)[number];
  /** How long the fault lasts after the dnode has noticed it, at least. A relapse needs time to show. */
  readonly holdMs?: number;
}

export interface Outcome {
  readonly probes: readonly Probe[];
  readonly wasAlwaysReady: boolean;
}

/** Checks all that does not depend on the machine's speed, and returns the rest. */
export async function runDiskFault(site: Site, fault: DiskFault, dice: Dice): Promise<Outcome> {
  const sick = await chooseDnode(site, fault, dice);
  const histories = site.tables.map((table) => new History(site, table));
  // The sick dnode has clients too: it may fail their requests, but not answer them wrongly.
  const clients = histories.flatMap((history) =>
    site.dnodes.map((dnode) => {
      const ownDice = new Dice(dice.below(2 ** 31));
      return () => history.randomRequest(dnode, ownDice);
    }),
  );
  const outcome = await repeatDuring(clients, CLIENT_PACE_MS, async () => {
    await pause(CALM_MS);
    setDisk(sick.dataDir, fault.state);
    const recovered = await untilRecovered(site, sick, fault);
    setDisk(sick.dataDir, 'sound');
    await site.untilHealthy();
    return recovered;
  });
  for (const history of histories) await history.expectLinearizable();
  return outcome;
}

async function chooseDnode(site: Site, { role }: DiskFault, dice: Dice): Promise<Taosd> {
  const { ofMnodes, byVgroup } = await site.untilHealthy();
  const leaders = [...byVgroup.values()];
  const candidates = {
    leader: leaders,
    follower: site.dnodes.filter((dnode) => !leaders.includes(dnode)),
    'mnode leader': [ofMnodes],
  };
  return dice.pick(candidates[role])!;
}

/** Waits until the sick dnode's readiness is right, and every kind of request works through the others. */
async function untilRecovered(
  site: Site,
  sick: Taosd,
  { state, holdMs = 0 }: DiskFault,
): Promise<Outcome> {
  const probes = site.others(sick).flatMap((dnode) => Probe.ofEachKind(site, dnode));
  const shouldBeReady = state === 'slow';
  let wasAlwaysReady = true;
  // Successes before the dnode has noticed the fault prove nothing: it may not have had an effect yet.
  let noticedAt: number | undefined;
  const expectRecovered = async (): Promise<void> => {
    const isReadyNow = await isReady(sick);
    wasAlwaysReady &&= isReadyNow;
    if (isReadyNow !== shouldBeReady) noticedAt = undefined;
    expect(isReadyNow, `readiness of dnode ${site.idOf(sick)} (${state})`).toBe(shouldBeReady);
    noticedAt ??= performance.now();
    const heldUntil = noticedAt + holdMs;
    const failing = probes
      .filter((probe) => !probe.worksSince(heldUntil))
      .map(({ name, lastError }) => `${name}: ${lastError ?? 'no response'}`);
    expect(failing.length, failing.join('\n')).toBe(0);
  };
  const attempts = probes.map((probe) => () => probe.attempt());
  await repeatDuring(attempts, PROBE_PACE_MS, () => until(expectRecovered, FAULT_LIMIT_MS));
  return { probes, wasAlwaysReady };
}
