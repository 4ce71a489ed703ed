/** The WebSocket routes of one HTTP thread. */
import { systemClock } from '@tdnode/common';
import { refuseSubscribe, type WebSocketRoute } from '@tdnode/http';
import type { DataService } from '@tdnode/taosc';
import { webSocketRoutes } from '@tdnode/websocket';

/** Connectors fetch a query's result to its end, so these routes refuse the statement `subscribe`. */
export function querySockets(service: DataService): WebSocketRoute[] {
  const execute: DataService['execute'] = async (sql, context) => {
    refuseSubscribe(sql);
    return service.execute(sql, context);
  };
  const guarded = new Proxy(service, {
    get(target, name): unknown {
      const member: unknown = name === 'execute' ? execute : Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
  return webSocketRoutes(guarded, systemClock);
}
