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

/** The offline reason that `show dnodes` prints. */
export type OfflineReason =
  | 'status msg timeout'
  | 'status not received'
  | 'status reset by mnode'
  | 'version not match'
  | 'dnodeId not match'
  | 'clusterId not match'
  | 'clock not match';

/** A reason for `show dnodes`, and a log message with both values. */
export interface Mismatch {
  readonly reason: OfflineReason;
  readonly detail: string;
}

/** Returns the mismatch for a dnode that belongs to another cluster. */
export function foreignCluster(endPoint: string, clusterId: string, own: string): Mismatch {
  return {
    reason: 'clusterId not match',
    detail: `${endPoint} belongs to cluster ${clusterId}, this one is ${own}: set its firstEp to a dnode of this one and restart it; it then joins if it has no user data, and otherwise its log names that data`,
  };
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
