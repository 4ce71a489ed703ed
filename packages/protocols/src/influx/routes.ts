import type { FastifyPluginAsync } from 'fastify';
import { protocolErrorHandler } from '../failure.ts';
import { sendJson } from '../json-reply.ts';
import type { ProtocolServices } from '../services.ts';
import { queryRoutes } from './query-routes.ts';
import { sendInfluxFailure } from './responses.ts';
import { writeRoutes } from './write-routes.ts';

/** The InfluxDB version whose protocol is implemented. Clients treat a host without it as down. */
const VERSION = { 'x-influxdb-version': '1.8.10', 'x-influxdb-build': 'TDnode' };
/** Makes QuestDB's client use the text line protocol. */
const SETTINGS = JSON.stringify({ config: { 'line.proto.support.versions': [1] } });

/** The plugin of InfluxDB's API, with the routes that clients probe before they write. */
export function influxRoutes(services: ProtocolServices): FastifyPluginAsync {
  return async (app) => {
    app.addHook('onRequest', (_request, reply, done) => {
      reply.headers(VERSION);
      done();
    });
    app.setErrorHandler(protocolErrorHandler(sendInfluxFailure));
    app.route({
      method: ['GET', 'HEAD'],
      url: '/ping',
      config: { auth: 'none' },
      handler: (_request, reply) => reply.code(204).send(),
    });
    app.get('/settings', { config: { auth: 'none' } }, (_request, reply) =>
      sendJson(reply, SETTINGS),
    );
    await app.register(writeRoutes, services);
    await app.register(queryRoutes, services);
  };
}
