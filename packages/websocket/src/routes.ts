/** The paths of the WebSocket API. */
import type { Clock } from '@tdnode/common';
import type { WebSocketRoute } from '@tdnode/http';
import type { DataService } from '@tdnode/taosc';
import { TaosSession } from './session.ts';

/** taosAdapter began with one path for each group of actions. Here all paths take all actions. */
const PATHS = ['/ws', '/rest/ws', '/rest/stmt', '/rest/schemaless'];

/** The routes over one coordinator. */
export function webSocketRoutes(data: DataService, clock: Clock): WebSocketRoute[] {
  const services = { data, clock };
  return PATHS.map((path) => ({ path, accept: (peer) => new TaosSession(peer, services) }));
}
