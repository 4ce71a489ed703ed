import { servePreview, type PreviewServices } from '@tdnode/mqtt';
import { pipeErrorHandler, servePipeCall } from '@tdnode/pipes';
import type { FastifyPluginAsync } from 'fastify';

/** The routes of pipes and sources. They are declared here, since the first call into either package loads it. */
export function transferRoutes(services: PreviewServices): FastifyPluginAsync {
  return async (app) => {
    for (const url of ['/pipe/1/*', '/pipe/2/*'])
      app.post(url, {
        config: { auth: 'inflow' },
        errorHandler: pipeErrorHandler,
        handler: (request, reply) => servePipeCall(request, reply, services.data, services.clock),
      });
    app.post('/mqtt/preview', { config: { auth: 'rest' } }, (request, reply) =>
      servePreview(request, reply, services),
    );
  };
}
