/**
 * `GET /metrics`. From this host it needs no password; from elsewhere any user's, as Basic: the page names the databases that
 * he may know of, and says how they are used. What comes through a proxy on this host comes from elsewhere.
 */
import type { WebRoute } from './web-route.ts';

/** Makes the page of one scrape, for a user; undefined: for whoever is on this host. */
export type MetricsSource = (
  user?: string,
) => Promise<{ readonly contentType: string; readonly text: string }>;

/** The route. */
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
