/** The endpoints that clients probe before writing, for liveness and the protocol version. */
import type { WebRoute } from '@tdnode/http';
import { influxResponse } from './responses.ts';

/** `/ping`, and QuestDB's `/settings`, which makes its client use the text line protocol. */
export function pingRoutes(): WebRoute[] {
  const settings = JSON.stringify({ config: { 'line.proto.support.versions': [1] } });
  return [
    {
      methods: ['GET', 'HEAD'],
      paths: ['/ping'],
      auth: 'none',
      handle: async () => influxResponse(),
    },
    {
      methods: ['GET'],
      paths: ['/settings'],
      auth: 'none',
      handle: async () => influxResponse(settings),
    },
  ];
}
