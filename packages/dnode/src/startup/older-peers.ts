import { ErrorCode, TaosError, silentLogger } from '@tdnode/common';
import { BUILD_LEVEL, OLDEST_LEVEL, WAYS_TO_UPGRADE, levelOfVersion } from '@tdnode/contracts';
import { FeatureLevel } from '../state/feature-level.ts';
import type { IdentityFiles } from '../state/identity.ts';
import type { StartContext } from './start-context.ts';

/** A silent host must not delay the start for long. The replication handshake checks it later. */
const ATTEMPTS = 2;

/**
 * Throws if the cluster is below `OLDEST_LEVEL` while one of its dnodes still runs an earlier
 * release. No data has been opened yet, so that release can be started here again.
 */
export async function refuseRollingFromOldLevel(
  { neighbours }: StartContext,
  files: IdentityFiles,
): Promise<void> {
  const identity = files.readIdentity();
  if (identity === undefined || new FeatureLevel(files, silentLogger).isConfirmed) return;
  const peers = files.readDnodes().filter(({ dnodeId }) => dnodeId !== identity.dnodeId);
  const greetings = await Promise.all(
    peers.map(({ endPoint }) => neighbours.identify(endPoint, ATTEMPTS)),
  );
  const older = greetings
    .filter((greeting) => greeting !== undefined)
    .filter(({ clusterId }) => clusterId === identity.clusterId)
    .filter(({ version }) => levelOfVersion(version) < BUILD_LEVEL)
    .map(({ endPoint }) => endPoint);
  if (older.length === 0) return;
  throw new TaosError(ErrorCode.RPC_INVALID_VERSION, undefined, {
    detail: `an upgrade rolls only from feature level ${OLDEST_LEVEL}; this cluster is below that, and an earlier release still runs on ${older.join(', ')}. No data was changed, so ${WAYS_TO_UPGRADE}`,
  });
}
