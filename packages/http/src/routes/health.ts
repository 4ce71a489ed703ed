/**
 * Unauthenticated probes for load balancers, containers and service scripts: liveness
 * (`/-/healthy`) and readiness to run statements (`/-/ready`). The responses reveal nothing about
 * the cluster. `/-/ping`, `/health` and `/ready` are aliases.
 */
import { errorMessageOf, reportIfBug } from '@tdnode/common';
import type { FastifyPluginAsync, RouteHandler } from 'fastify';

/** Resolves if this dnode passes a check; otherwise rejects with the reason. */
export type ReadyProbe = () => Promise<void>;

/** A probe that takes longer reports "not ready". */
const PROBE_TIMEOUT_MS = 2000;

const HEALTHY = ['/-/healthy', '/-/ping', '/health'] as const;
const READY = ['/-/ready', '/ready'] as const;

/** Returns the plugin of both probes. */
export function healthRoutes(isReady: ReadyProbe, isHealthy?: ReadyProbe): FastifyPluginAsync {
  // Without a timeout: a dnode that is only busy must not ask for its restart.
  const healthy: RouteHandler = async (_request, reply) => {
    try {
      await isHealthy?.();
      return 'healthy\n';
    } catch (error) {
      return reply.code(503).send(`not healthy: ${errorMessageOf(error)}\n`);
    }
  };
  const ready: RouteHandler = async (_request, reply) => {
    const reason = await reasonNotReady(isReady);
    return reason === undefined ? 'ready\n' : reply.code(503).send(`${reason}\n`);
  };
  return async (app) => {
    const method = ['GET', 'HEAD'];
    for (const url of HEALTHY)
      app.route({ method, url, config: { auth: 'none' }, handler: healthy });
    for (const url of READY) app.route({ method, url, config: { auth: 'none' }, handler: ready });
  };
}

async function reasonNotReady(isReady: ReadyProbe): Promise<string | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error('no answer from the mnode')), PROBE_TIMEOUT_MS);
  });
  try {
    await Promise.race([isReady(), timeout]);
    return undefined;
  } catch (error) {
    reportIfBug(error);
    return `not ready: ${error instanceof Error ? error.message : String(error)}`;
  } finally {
    clearTimeout(timer);
  }
}
