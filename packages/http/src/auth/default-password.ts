import type { IncomingMessage } from 'node:http';
import { DEFAULT_PASSWORD, ErrorCode, ROOT_USER, TaosError } from '@tdnode/common';
import type { Login } from '@tdnode/rpc';
import { isLocal } from './local-client.ts';

/**
 * Enforces `restDefaultPassword 0`: throws if root logs in from another host with the default
 * password. The check is off by default, because it locks out dashboards and the clients of
 * containers.
 */
export function refuseDefaultPassword(request: IncomingMessage, { user, password }: Login): void {
  if (user !== ROOT_USER || password !== DEFAULT_PASSWORD || isLocal(request)) return;
  throw new TaosError(ErrorCode.RPC_AUTH_FAILURE, undefined, {
    detail:
      "root has the default password, which REST accepts only from this host (restDefaultPassword 0): alter user root pass 'a better one'",
  });
}
