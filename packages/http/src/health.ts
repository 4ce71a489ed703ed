/**
 * What a load balancer, a container or a service script asks, without a password: does the process answer
 * (`/-/healthy`), does it answer statements (`/-/ready`). The answers carry no name, number or path of the cluster.
 * Other generations' spellings (`/-/ping`, `/health`, `/ready`) are the same.
 */
import type { WebResponse, WebRoute } from './web-route.ts';

/** Resolves when statements are answered here; rejects with an error whose message says why they are not. */
export type ReadyProbe = () => Promise<void>;

/** A probe that takes longer than this says no: whoever asks does not wait for ever. */
const PROBE_LIMIT_MS = 2000;

const HEALTHY = ['/-/healthy', '/-/ping', '/health'] as const;
const READY = ['/-/ready', '/ready'] as const;

/** The routes of both probes. */
export function healthRoutes(isReady: ReadyProbe): WebRoute[] {
  const ready = async (): Promise<WebResponse> => {
    const reason = await reasonNotReady(isReady);
    return reason === undefined ? say(200, 'ready') : say(503, reason);
  };
  const methods = ['GET', 'HEAD'];
  return [
    { methods, paths: HEALTHY, auth: 'none', handle: async () => say(200, 'healthy') },
    { methods, paths: READY, auth: 'none', handle: ready },
  ];
}

async function reasonNotReady(isReady: ReadyProbe): Promise<string | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error('no answer from the mnode')), PROBE_LIMIT_MS);
  });
  try {
    await Promise.race([isReady(), late]);
    return undefined;
  } catch (error) {
    return `not ready: ${error instanceof Error ? error.message : String(error)}`;
  } finally {
    clearTimeout(timer);
  }
}

function say(status: number, text: string): WebResponse {
  return { status, headers: { 'Content-Type': 'text/plain; charset=utf-8' }, body: `${text}\n` };
}
