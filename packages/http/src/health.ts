/**
 * Unauthenticated probes for load balancers, containers and service scripts: liveness
 * (`/-/healthy`) and readiness to run statements (`/-/ready`). The responses reveal nothing about
 * the cluster. `/-/ping`, `/health` and `/ready` are aliases.
 */
import { errorMessageOf } from '@tdnode/common';
import type { WebResponse, WebRoute } from './web-route.ts';

/** Resolves if this dnode passes a check; otherwise rejects with the reason. */
export type ReadyProbe = () => Promise<void>;

/** A probe that takes longer reports "not ready". */
const PROBE_TIMEOUT_MS = 2000;

const HEALTHY = ['/-/healthy', '/-/ping', '/health'] as const;
const READY = ['/-/ready', '/ready'] as const;

/** Returns the routes of both probes. */
export function healthRoutes(isReady: ReadyProbe, isHealthy?: ReadyProbe): WebRoute[] {
  // Without a timeout: a dnode that is only busy must not ask for its restart.
  const healthy = async (): Promise<WebResponse> => {
    try {
      await isHealthy?.();
      return textResponse(200, 'healthy');
    } catch (error) {
      return textResponse(503, `not healthy: ${errorMessageOf(error)}`);
    }
  };
  const ready = async (): Promise<WebResponse> => {
    const reason = await reasonNotReady(isReady);
    return reason === undefined ? textResponse(200, 'ready') : textResponse(503, reason);
  };
  const methods = ['GET', 'HEAD'];
  return [
    { methods, paths: HEALTHY, auth: 'none', handle: healthy },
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
