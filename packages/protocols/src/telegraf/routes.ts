/**
 * `/telegraf/<db>` of TDengine 2.1, for programs that were written for it; Telegraf itself writes
 * to `/write` (docs/write/influx.md).
 */
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify';
import { readPoints } from '../add-point.ts';
import { decodedSegment } from '../database-name.ts';
import type { ProtocolServices } from '../services.ts';
import { checkDatabase, readMetrics } from './metric.ts';

/** Returns the plugin. Invalid requests get the REST API's error responses. */
export function telegrafRoute({ data }: ProtocolServices): FastifyPluginAsync {
  const handler = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    const db = decodedSegment(request.path.split('/')[2] ?? '');
    checkDatabase(db);
    const metrics = readMetrics(await request.payload.read());
    const read = readPoints(metrics.map(({ point }) => point));
    const { refusals } = await data.writePoints(db.toLowerCase(), read, { user: request.user });
    const reasons = new Map(refusals.map(({ line, reason }) => [line, reason]));
    const results = metrics.map(({ name, point, table, timestamp }, i) => {
      const reason = reasons.get(i + 1);
      const outcome =
        reason === undefined ? { status: 'succ' } : { status: 'error', code: 512, desc: reason };
      return {
        metric: name,
        stable: point.measurement,
        table,
        timestamp: String(timestamp),
        affected_rows: reason === undefined ? 1 : 0,
        ...outcome,
      };
    });
    reply.type('application/json;charset=utf-8').send({ metrics: results });
  };
  return async (app) => {
    for (const url of ['/telegraf', '/telegraf/*'])
      app.route({ method: ['POST', 'GET'], url, config: { auth: 'rest' }, handler });
  };
}
