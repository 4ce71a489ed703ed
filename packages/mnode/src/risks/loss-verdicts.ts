/** Judges what a lost host, zone or disk, and a power cut, would cost a database now. Pure. */
import { SAFE_REPLICA, syncIntervalMs, syncsEachWrite, type DbOptions } from '@tdnode/common';
import { printName } from '@tdnode/sql';
import type { ServingGroup } from '../cluster/serving-groups.ts';
import type { Outage } from '../cluster/survival.ts';
import { diskCosts, outageCosts, restartCosts, type GroupCost } from './group-costs.ts';
import { lackingDnodes, lackingOptions, lackingZones, type Host } from './replica-mends.ts';
import { COSTS, type Mend, type Verdict } from './risk.ts';

/** A database with the cluster around it. */
export interface LossFacts {
  readonly db: string;
  readonly options: Pick<DbOptions, 'replica' | 'quorum' | 'walLevel' | 'fsync'>;
  readonly vgroups: readonly ServingGroup[];
  /** It is the monitor's database, which can do without its newest rows. */
  readonly holdsSamples: boolean;
  /** The mnodes. No statement runs without them, so their risks count for every database. */
  readonly mnodes: ServingGroup;
  readonly numOfMnodes: number;
  readonly arbitrator: Outage['arbitrator'];
  readonly hosts: readonly Host[];
}

/** A cost, with the failure that has it. */
interface Finding extends GroupCost {
  /** Words to follow "without". */
  readonly lost: string;
}

/** The dnodes of one zone, and the words for it. */
export interface Zone {
  readonly name: string;
  readonly dnodeIds: readonly number[];
}

const SYNCED_OPTIONS = ['wal 2', 'fsync 0'];

/** Judges the worst case of one dnode being down or cut off. */
export function hostVerdict(facts: LossFacts): Verdict {
  const { arbitrator } = facts;
  const findings = groupsOf(facts).flatMap((group) =>
    group.voters.flatMap((id) => {
      const costs = outageCosts(group, { dnodeIds: [id], isPlanned: false, arbitrator });
      return findingsOf(costs, `dnode ${id}`);
    }),
  );
  return verdictOf(facts, findings, 'dnode');
}

/** Judges the worst case of one zone being down or cut off. */
export function zoneVerdict(facts: LossFacts, zones: readonly Zone[]): Verdict {
  const { arbitrator } = facts;
  const findings = groupsOf(facts).flatMap((group) =>
    zones.flatMap(({ name, dnodeIds }) => {
      const costs = outageCosts(group, { dnodeIds, isPlanned: false, arbitrator });
      return findingsOf(costs, name);
    }),
  );
  return verdictOf(facts, findings, 'zone');
}

/** Judges the worst case of one disk being gone for good. */
export function diskVerdict(facts: LossFacts): Verdict {
  const findings = groupsOf(facts).flatMap((group) =>
    group.voters.flatMap((id) =>
      findingsOf(diskCosts(group, id, facts.arbitrator), `the disk of dnode ${id}`),
    ),
  );
  return verdictOf(facts, findings, 'disk');
}

/**
 * Judges the case that all hosts lose power at once, and then return. The mnodes sync every change.
 */
export function powerVerdict(facts: LossFacts): Verdict {
  const { db, options, vgroups, arbitrator } = facts;
  const isSynced = syncsEachWrite(options);
  const [election] = vgroups.flatMap((group) => restartCosts(group, arbitrator));
  if (isSynced && election === undefined)
    return { status: 'ok', detail: 'each write is synced before it is acknowledged' };
  if (facts.holdsSamples)
    return { status: 'ok', detail: "only the monitor's newest samples may be lost" };

  const forSync = isSynced ? [] : SYNCED_OPTIONS;
  // Once all writes are synced, an election among three could still lose those that only the leader
  // has. Fewer replicas then wait for the commit.
  const needsQuorum = election !== undefined && options.replica >= SAFE_REPLICA;
  const forElection = needsQuorum ? lackingOptions(options) : [];
  const remedy = alterStatement(db, [...forElection, ...forSync]);
  if (isSynced) {
    const detail = `if its leader is the last to return, ${election!.reason}`;
    return { status: 'loses_newest', detail, remedy };
  }
  const seconds = syncIntervalMs(options) / 1000;
  const detail = `the writes of the last ${seconds} s may not be synced yet`;
  return { status: 'loses_newest', seconds, detail, remedy };
}

function groupsOf({ vgroups, mnodes }: LossFacts): ServingGroup[] {
  return [...vgroups, mnodes];
}

function findingsOf(costs: readonly GroupCost[], lost: string): Finding[] {
  return costs.map((cost) => ({ ...cost, lost }));
}

/**
 * The worst finding gives the status and the remedy. Among equally bad ones, a vgroup's precedes
 * the mnodes'.
 */
function verdictOf(
  facts: LossFacts,
  findings: readonly Finding[],
  failure: 'dnode' | 'zone' | 'disk',
): Verdict {
  const isHarmless = ({ cost, group }: Finding): boolean =>
    facts.holdsSamples && cost === 'loses_newest' && group !== facts.mnodes;
  const sorted = findings
    .filter((one) => !isHarmless(one))
    .toSorted((a, b) => COSTS.indexOf(a.cost) - COSTS.indexOf(b.cost));
  const [worst] = sorted;
  if (worst === undefined) return { status: 'ok', detail: `any one ${failure} may be lost` };

  // A second finding is named if it is of another kind, since the remedy for the first may not end
  // it.
  const isOfMnodes = ({ group }: Finding): boolean => group === facts.mnodes;
  const other = sorted.find(
    (one) => one.cost !== worst.cost || isOfMnodes(one) !== isOfMnodes(worst),
  );
  const named = other === undefined ? [worst] : [worst, other];
  const texts = named.map(({ lost, reason }) => `without ${lost}, ${reason}`);
  const vgIds = new Set(sorted.filter((one) => !isOfMnodes(one)).map(({ group }) => group.vgId));
  if (vgIds.size > 1) texts.push(`${vgIds.size} of ${facts.vgroups.length} vgroups are at risk`);
  const mend = needsOnlySyncs(facts, sorted)
    ? { remedy: alterStatement(facts.db, SYNCED_OPTIONS) }
    : mendOf(facts, worst.group, failure === 'zone');
  return { status: worst.cost, detail: texts.join('; '), ...mend };
}

/** Two replicas with an arbitrator need no third: once they sync each write, a failover loses none. */
function needsOnlySyncs({ options, arbitrator }: LossFacts, findings: readonly Finding[]): boolean {
  const isArbitratedPair = options.replica === SAFE_REPLICA - 1 && arbitrator === 'online';
  return (
    isArbitratedPair &&
    findings.every(({ cost, group }) => cost === 'loses_newest' && !group.awaitsCommit)
  );
}

function mendOf(facts: LossFacts, group: ServingGroup, isForZones: boolean): Mend {
  const { db, options, mnodes, numOfMnodes, hosts } = facts;
  const remedy =
    group === mnodes ? mnodesStatement(numOfMnodes) : alterStatement(db, lackingOptions(options));
  const needs =
    lackingDnodes(group, hosts) ?? (isForZones ? lackingZones(group, hosts) : undefined);
  if (remedy !== undefined || needs !== undefined) return { remedy, needs };
  // The settings are right and the dnodes are there, so the cluster is still at work, or stuck.
  const list = group === mnodes ? 'show mnodes' : 'show cluster vnodes';
  return { needs: `its replicas in place and in sync (${list})` };
}

function mnodesStatement(numOfMnodes: number): string | undefined {
  return numOfMnodes < SAFE_REPLICA ? `alter cluster numOfMnodes ${SAFE_REPLICA}` : undefined;
}

function alterStatement(db: string, options: readonly string[]): string | undefined {
  return options.length === 0 ? undefined : `alter database ${printName(db)} ${options.join(' ')}`;
}
