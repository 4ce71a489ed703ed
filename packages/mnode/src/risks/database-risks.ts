/** Gathers the facts for each database, and has them judged. All that shows risks gets them here. */
import { MONITOR_DATABASE, isMonitorDatabase } from '../cluster/monitor-replicas.ts';
import {
  arbitratorOf,
  dnodesByZone,
  servingGroups,
  type ServingGroup,
} from '../cluster/serving-groups.ts';
import { balanceDnodes } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import { sizeOf } from '../expiry/database-size.ts';
import type { JobService } from '../job-service.ts';
import { hasZones, marksOf } from '../sdb/dnode-marks.ts';
import type { SdbState } from '../sdb/state.ts';
import { shownDatabases } from '../sdb/stranded.ts';
import { backupVerdict } from './backup-verdict.ts';
import { DiskOutlooks } from './disk-outlooks.ts';
import {
  diskVerdict,
  hostVerdict,
  powerVerdict,
  zoneVerdict,
  type LossFacts,
  type Zone,
} from './loss-verdicts.ts';
import type { DatabaseRisk, RiskKind, Verdict } from './risk.ts';
import { spaceVerdict } from './space-verdict.ts';

const KINDS: readonly RiskKind[] = ['host', 'zone', 'disk', 'power', 'backup', 'space'];

const EMPTY: Verdict = { status: 'empty', detail: 'it has no tables yet' };
const UNREPORTED: Verdict = {
  status: 'unknown',
  detail: 'the new mnode leader has not heard from all dnodes yet',
};

/** Returns each kind of risk for each database. The monitor's own database comes last. */
export function databaseRisks(
  context: Context,
  jobs: Pick<JobService, 'backupAges' | 'backupTarget'>,
): DatabaseRisk[] {
  const { cluster, config } = context;
  const state = stateOf(context);
  const groups = servingGroups(context);
  const vgroupsByDb = byDatabase(groups);
  const surroundings = {
    mnodes: groups.at(-1)!,
    numOfMnodes: config.cluster.numOfMnodes,
    arbitrator: arbitratorOf(context),
    hosts: balanceDnodes(cluster),
  };
  const zones = zonesOf(state);
  const outlooks = new DiskOutlooks(cluster);
  const ages = new Map(jobs.backupAges().map((age) => [age.db, age]));
  const backups = { target: jobs.backupTarget(), intervalMs: config.backup.intervalMs };
  const { isAwaitingReports } = cluster;

  const judges: Readonly<Record<RiskKind, (facts: LossFacts) => Verdict>> = {
    host: (facts) => withSharedHost(state, facts.vgroups, hostVerdict(facts)),
    zone: (facts) => zoneVerdict(facts, zones),
    disk: (facts) => withSharedHost(state, facts.vgroups, diskVerdict(facts)),
    power: powerVerdict,
    backup: ({ db }) => backupVerdict({ ...backups, db, age: ages.get(db) }),
    space: ({ db: name, vgroups }) => {
      const db = state.dbs.get(name)!;
      const sized = { name, sizeBytes: sizeOf(context, db).bytes, maxSize: db.options.maxSize };
      return spaceVerdict(outlooks.of(vgroups), sized);
    },
  };
  const verdictOf = (risk: RiskKind, facts: LossFacts): Verdict => {
    if (facts.vgroups.length === 0) return EMPTY;
    // Dnodes that have not reported yet look offline, which would be a false alarm.
    if (isAwaitingReports && risk !== 'backup') return UNREPORTED;
    return judges[risk](facts);
  };

  const kinds = KINDS.filter((risk) => risk !== 'zone' || hasZones(state));
  const databases = shownDatabases(state).toSorted(
    (a, b) => Number(a.name === MONITOR_DATABASE) - Number(b.name === MONITOR_DATABASE),
  );
  return databases.flatMap((database) => {
    const { name: db, options } = database;
    const vgroups = vgroupsByDb.get(db) ?? [];
    const facts = {
      ...surroundings,
      db,
      options,
      vgroups,
      holdsSamples: isMonitorDatabase(database),
    };
    return kinds.map((risk) => ({ db, risk, ...verdictOf(risk, facts) }));
  });
}

function byDatabase(groups: readonly ServingGroup[]): Map<string | undefined, ServingGroup[]> {
  const byDb = new Map<string | undefined, ServingGroup[]>();
  for (const group of groups) {
    if (!byDb.has(group.db)) byDb.set(group.db, []);
    byDb.get(group.db)!.push(group);
  }
  return byDb;
}

function zonesOf(state: SdbState): Zone[] {
  return dnodesByZone(state).map((dnodeIds) => {
    const { zone } = marksOf(state, dnodeIds[0]!);
    return { name: zone === '' ? `dnode ${dnodeIds[0]!}` : `zone ${zone}`, dnodeIds };
  });
}

/**
 * Adds a caveat to an `ok` if replicas have the same host name. The verdicts assume that each dnode
 * is a separate host with its own disks.
 */
function withSharedHost(
  { dnodes }: SdbState,
  vgroups: readonly ServingGroup[],
  verdict: Verdict,
): Verdict {
  if (verdict.status !== 'ok') return verdict;
  const hostOf = (id: number): string => {
    const endPoint = dnodes.get(id)?.endPoint ?? '';
    return endPoint.slice(0, endPoint.lastIndexOf(':')).toLowerCase();
  };
  const isShared = vgroups.some(({ voters }) => new Set(voters.map(hostOf)).size < voters.length);
  if (!isShared) return verdict;
  const caveat = 'but replicas have the same host name, and may fail together';
  return { ...verdict, detail: `${verdict.detail}, ${caveat}` };
}
