import type { FastifyPluginAsync } from 'fastify';

/** Renders one scrape for `user`, which is undefined for a local client. */
export type MetricsSource = (
  user?: string,
) => Promise<{ readonly contentType: string; readonly text: string }>;

/**
 * `GET /metrics`. Local clients need no password. Remote and proxied clients need any user's
 * credentials, because the page reveals the names and usage of the databases visible to that user.
 */
export function metricsRoute(metrics: MetricsSource): FastifyPluginAsync {
  return async (app) => {
    app.route({
      method: ['GET', 'HEAD'],
      url: '/metrics',
      config: { auth: 'remote' },
      handler: async ({ login }, reply) => {
        const { contentType, text } = await metrics(login?.user);
        return reply.type(contentType).send(text);
      },
    });
  };
}
