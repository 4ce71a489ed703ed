/** `restDefaultPassword 0`: who knows no more than the manual gets in on this host only. */
import type { IncomingMessage } from 'node:http';
import { DEFAULT_PASSWORD, ErrorCode, ROOT_USER, TaosError } from '@tdnode/common';
import type { Credentials } from './credentials.ts';
import { isLocal } from './local-client.ts';

/** Throws for root with the password that every new cluster has, from another host. */
export function refuseDefaultPassword(
  request: IncomingMessage,
  { user, password }: Credentials,
): void {
  if (user !== ROOT_USER || password !== DEFAULT_PASSWORD || isLocal(request)) return;
  throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
    detail:
      "root has the default password, which REST accepts only from this host (restDefaultPassword 0): alter user root pass 'a better one'",
  });
}
