/** The paths of the WebSocket API. */
import type { Clock } from '@tdnode/common';
import type { WebSocketRoute } from '@tdnode/http';
import type { DataService } from '@tdnode/coordinator';
import { TaosSession } from './session.ts';
import { TmqSession } from './tmq/tmq-session.ts';

/**
 * taosAdapter originally had one path per group of actions. Here each path accepts every action
 * except subscriptions.
 */
const PATHS = ['/ws', '/rest/ws', '/rest/stmt', '/rest/schemaless'];
/** A consumer logs in only when its application subscribes, which may be long after it connects. */
const CONSUMER_LOGIN_TIMEOUT_MS = 600_000;

/** The routes over one coordinator. */
export function webSocketRoutes(data: DataService, clock: Clock): WebSocketRoute[] {
  const services = { data, clock };
  return [
    ...PATHS.map((path): WebSocketRoute => ({
      path,
      accept: (peer) => new TaosSession(peer, services),
    })),
    {
      path: '/rest/tmq',
      loginTimeoutMs: CONSUMER_LOGIN_TIMEOUT_MS,
      accept: (peer) => new TmqSession(peer, services),
    },
  ];
}
