import { ErrorCode, TaosError } from '@tdnode/common';
import { greet, type GreetResponse } from '@tdnode/contracts';
import type { RpcClient } from '@tdnode/rpc';

/** Attempts, of 3 s each, to reach a host that accepts the request but responds too slowly. */
const MAX_ATTEMPTS = 10;

/**
 * Asks `peer` for its identity before the dnode at `endPoint` starts. Retries after timeouts,
 * because a host that accepts the request but is slow may well be a running dnode. The request
 * names no cluster, so it does not keep `peer` from founding one.
 */
export async function greetPeer(
  client: Pick<RpcClient, 'call'>,
  peer: string,
  endPoint: string,
): Promise<GreetResponse> {
  for (let left = MAX_ATTEMPTS - 1; ; left--) {
    try {
      return await client.call(peer, greet, { endPoint, clusterId: '' });
    } catch (error) {
      const isBusy = error instanceof TaosError && error.code === ErrorCode.RPC_TOO_SLOW;
      if (!isBusy || left === 0) throw error;
    }
  }
}
