import type { WebRoute } from '@tdnode/http';
import { servePreview, type PreviewServices } from '@tdnode/mqtt';
import { pipeFailure, servePipeCall } from '@tdnode/pipes';

/** The routes of pipes and sources. They are declared here, since the first call into either package loads it. */
export function transferRoutes(services: PreviewServices): WebRoute[] {
  return [
    {
      methods: ['POST'],
      paths: ['/pipe/1/*', '/pipe/2/*'],
      auth: 'inflow',
      handle: (request) => servePipeCall(request, services.data),
      failure: pipeFailure,
    },
    {
      methods: ['POST'],
      paths: ['/mqtt/preview'],
      auth: 'rest',
      handle: (request) => servePreview(request, services),
    },
  ];
}
