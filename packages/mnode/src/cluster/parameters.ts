/** The reasons for which a dnode's reports are refused. */
import { levelOfVersion, type ClusterParameters } from '@tdnode/contracts';

/** TDengine 2.1.2's defaults. */
export const defaultParameters: ClusterParameters = {
  numOfMnodes: 3,
  balance: 1,
  mnodeEqualVnodeNum: 4,
  offlineThreshold: 864_000,
  statusInterval: 1,
  maxTablesPerVnode: 1_000_000,
  maxVgroupsPerDb: 0,
  arbitrator: '',
  timezone: 'UTC',
};

/** In the order in which they are compared; the reasons are what `show dnodes` prints. */
const reasons = [
  ['numOfMnodes', 'numOfMnodes not match'],
  ['balance', 'balance not match'],
  ['mnodeEqualVnodeNum', 'mnEqualVn not match'],
  ['offlineThreshold', 'offThreshold not match'],
  ['statusInterval', 'interval not match'],
  ['maxTablesPerVnode', 'maxTabPerVn not match'],
  ['maxVgroupsPerDb', 'maxVgPerDb not match'],
  ['arbitrator', 'arbitrator not match'],
  ['timezone', 'timezone not match'],
] as const satisfies readonly (readonly [keyof ClusterParameters, string])[];

/** The offline reason that `show dnodes` prints. */
export type OfflineReason =
  | 'status msg timeout'
  | 'status not received'
  | 'status reset by mnode'
  | 'version not match'
  | 'dnodeId not match'
  | 'clusterId not match'
  | 'clock not match'
  | (typeof reasons)[number][1];

/** A reason for `show dnodes`, and a log message with both values. */
export interface Mismatch {
  readonly reason: OfflineReason;
  readonly detail: string;
}

/**
 * Returns the first setting in which a dnode differs from the leader. This matters only until the
 * settings are stored, since older releases cannot adopt them.
 */
export function parameterMismatch(
  reported: ClusterParameters,
  expected: ClusterParameters,
): Mismatch | undefined {
  for (const [name, reason] of reasons) {
    if (reported[name] === expected[name]) continue;
    return {
      reason,
      detail: `${name} is ${quoted(reported[name])} in its taos.cfg, ${quoted(expected[name])} in the cluster's; make them the same and restart`,
    };
  }
  return undefined;
}

/** Returns the mismatch for a dnode that belongs to another cluster. */
export function foreignCluster(endPoint: string, clusterId: string, own: string): Mismatch {
  return {
    reason: 'clusterId not match',
    detail: `${endPoint} belongs to cluster ${clusterId}, this one is ${own}: set its firstEp to a dnode of this one and restart it; it then joins if it has no user data, and otherwise its log names that data`,
  };
}

function quoted(value: string | number): string {
  return typeof value === 'number' ? String(value) : `'${value}'`;
}

/**
 * Versions are compatible if their first two numbers match, so patch releases can be mixed during a
 * rolling upgrade.
 */
export function versionMismatch(reported: string, expected: string): Mismatch | undefined {
  const line = (version: string): string => version.split('.').slice(0, 2).join('.');
  if (reported === expected || line(reported) === line(expected)) return undefined;
  return {
    reason: 'version not match',
    detail: `it runs version ${reported}, the cluster ${expected}`,
  };
}

/**
 * Returns a mismatch if a dnode lacks a feature level that the cluster has enabled, as after a
 * downgrade.
 */
export function belowLevel(version: string, level: number): Mismatch | undefined {
  if (levelOfVersion(version) >= level) return undefined;
  return {
    reason: 'version not match',
    detail: `it runs ${version}, and the cluster has enabled feature level ${level}: install the same version as the other dnodes, and set no maxFeatureLevel below ${level}`,
  };
}
