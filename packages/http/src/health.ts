/**
 * Unauthenticated probes for load balancers, containers and service scripts: liveness
 * (`/-/healthy`) and readiness to run statements (`/-/ready`). The responses reveal nothing about
 * the cluster. `/-/ping`, `/health` and `/ready` are aliases.
 */
import type { WebResponse, WebRoute } from './web-route.ts';

/** Resolves if this dnode can run statements; otherwise rejects with the reason. */
export type ReadyProbe = () => Promise<void>;

/** A probe that takes longer reports "not ready". */
const PROBE_TIMEOUT_MS = 2000;

const HEALTHY = ['/-/healthy', '/-/ping', '/health'] as const;
const READY = ['/-/ready', '/ready'] as const;

/** Returns the routes of both probes. */
export function healthRoutes(isReady: ReadyProbe): WebRoute[] {
  const ready = async (): Promise<WebResponse> => {
    const reason = await reasonNotReady(isReady);
    return reason === undefined ? textResponse(200, 'ready') : textResponse(503, reason);
  };
  const methods = ['GET', 'HEAD'];
  return [
    { methods, paths: HEALTHY, auth: 'none', handle: async () => textResponse(200, 'healthy') },
    { methods, paths: READY, auth: 'none', handle: ready },
  ];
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
    return `not ready: ${error instanceof Error ? error.message : String(error)}`;
  } finally {
    clearTimeout(timer);
  }
}

function textResponse(status: number, text: string): WebResponse {
  return { status, headers: { 'Content-Type': 'text/plain; charset=utf-8' }, body: `${text}\n` };
}
