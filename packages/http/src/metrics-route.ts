import type { WebRoute } from './web-route.ts';

/** Renders one scrape for `user`, which is undefined for a local client. */
export type MetricsSource = (
  user?: string,
) => Promise<{ readonly contentType: string; readonly text: string }>;

/**
 * `GET /metrics`. Local clients need no password. Remote and proxied clients need any user's
 * credentials, because the page reveals the names and usage of the databases visible to that user.
 */
export function metricsRoute(metrics: MetricsSource): WebRoute {
  return {
    methods: ['GET', 'HEAD'],
    paths: ['/metrics'],
    auth: 'remote',
    handle: async ({ login }) => {
      const { contentType, text } = await metrics(login?.user);
      return { status: 200, headers: { 'Content-Type': contentType }, body: text };
    },
  };
}
