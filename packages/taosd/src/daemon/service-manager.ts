/**
 * Reports taosd's state to systemd (`Type=notify` in scripts/service/taosd.service). The protocol
 * is a datagram to NOTIFY_SOCKET (sd_notify(3)). Node has no Unix datagram sockets, so
 * `systemd-notify` sends it.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** The states reported to systemd: ready to serve, or shutting down. */
export type ServiceState = 'READY=1' | 'STOPPING=1';

const SEND_LIMIT_MS = 5000;

/**
 * Sends the state, or does nothing without NOTIFY_SOCKET. Rejects if sending fails, because systemd
 * would then keep waiting for readiness.
 */
export async function notifyServiceManager(
  state: ServiceState,
  environment: NodeJS.ProcessEnv,
): Promise<void> {
  if (environment['NOTIFY_SOCKET'] === undefined) return;
  await promisify(execFile)('systemd-notify', [`--pid=${process.pid}`, state], {
    timeout: SEND_LIMIT_MS,
    env: environment,
  });
}
