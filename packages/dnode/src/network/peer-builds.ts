/** Decides whether another dnode's build may replicate with this one. */
import { ErrorCode, TaosError, errorMessageOf, type VgId } from '@tdnode/common';
import {
  BUILD_LEVEL,
  NetworkError,
  OLDEST_LEVEL,
  WAYS_TO_UPGRADE,
  vnodeCalls,
  type CallClient,
} from '@tdnode/contracts';
import type { MetPeer } from '@tdnode/sync';
import type { FeatureLevel } from '../state/feature-level.ts';

const NO_VGROUP = 0 as VgId;

/** Resolves with the reason for refusing a peer, or with undefined. Both ends log it. */
export async function refusalOfBuild(
  { dnodeId, endPoint, level }: Required<MetPeer>,
  features: Pick<FeatureLevel, 'current' | 'isConfirmed'>,
  client: CallClient,
): Promise<string | undefined> {
  const peer = `dnode ${dnodeId} (${endPoint})`;
  // In a cluster that may not have been migrated, even the last release is refused, because it would
  // go on storing the forms of the cluster's old level.
  if (!features.isConfirmed && (level ?? 0) < BUILD_LEVEL)
    return `${peer} runs an earlier release, and this one cannot run beside it below feature level ${OLDEST_LEVEL}: ${WAYS_TO_UPGRADE}`;

  const needed = features.current();
  const tooOld = `${peer} runs an earlier release, and the cluster has feature level ${needed}: install the same version as the other dnodes`;
  if (level !== undefined) return level >= needed ? undefined : tooOld;
  if (needed > OLDEST_LEVEL) return tooOld;
  try {
    // Releases up to 0.7.0 name no level. Only that one has this call, so any answer but "unknown
    // method" shows it.
    await client.call(endPoint, vnodeCalls.lastChange, { vgId: NO_VGROUP, dnodeId });
  } catch (error) {
    if (error instanceof NetworkError || !(error instanceof TaosError))
      return `the release of ${peer} is not known yet: ${errorMessageOf(error)}`;
    if (error.code === ErrorCode.RPC_INVALID_MSG_TYPE) return tooOld;
  }
  return undefined;
}
