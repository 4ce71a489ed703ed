/** What clients ask before they write: whether somebody is there, and which protocol it speaks. */
import type { WebRoute } from '@tdnode/http';
import { influxResponse } from './responses.ts';

/** `/ping`, and `/settings` of QuestDB, whose client then sends plain lines. */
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
