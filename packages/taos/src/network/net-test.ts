/**
 * `-n`: network diagnostics. The exit status is 0 on success and 1 on failure. For `startup`, 0
 * means that taosd is serving, so it can be used as a readiness probe.
 */
import { ErrorCode, REST_OFFSET, TaosError } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import type { NetRole } from '../options/arguments.ts';
import type { Screen } from '../run/screen.ts';
import { TESTED_PORTS, openEcho, probeTcp, testEcho } from './echo.ts';

/** Offset of the replication port from serverPort. */
const SYNC_OFFSET = 10;

/** The settings and dependencies of a network test. */
export interface NetTest {
  readonly role: NetRole;
  readonly host: string;
  readonly port: number;
  readonly packetBytes: number;
  readonly screen: Screen;
  /** Logs in, and resolves with the server's version. */
  readonly hello: () => Promise<string>;
  /** Resolves when the user stops the echo server. */
  readonly untilStopped: () => Promise<void>;
}

/** Runs the test; resolves with the exit status. */
export async function runNetTest(test: NetTest): Promise<number> {
  const { role, host, port } = test;
  switch (role) {
    case 'startup':
      return startup(test);
    case 'rpc':
      return ports(test, { serverPort: port, sync: port + SYNC_OFFSET, http: port + REST_OFFSET });
    case 'sync':
      return ports(test, { sync: port + SYNC_OFFSET });
    case 'server':
      return serve(test);
    case 'client': {
      await test.screen.write(
        `work as client, host:${host} startPort:${port} endPort:${port + TESTED_PORTS - 1} pkgLen:${test.packetBytes}\n\n`,
      );
      let failed = 0;
      for await (const { protocol, port: at, failure } of testEcho(test)) {
        if (failure !== undefined) failed++;
        await test.screen.write(`${protocol} port ${at}: ${failure ?? 'ok'}\n`);
      }
      return failed === 0 ? 0 : 1;
    }
  }
}

async function startup({ host, port, screen, hello }: NetTest): Promise<number> {
  await screen.write(`check startup, host:${host} port:${port}\n`);
  try {
    await screen.write(`check startup finished, version:${await hello()}\n`);
    return 0;
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    if (isUp(error)) {
      await screen.write(`check startup finished\n`);
      return 0;
    }
    const code = (0x80000000 + error.code).toString(16);
    screen.warn(`failed to check startup step, code:0x${code} ${error.message}\n`);
    if (error.detail !== undefined) screen.warn(`${error.detail}\n`);
    return 1;
  }
}

/** A server that rejects the login is up. */
function isUp(error: TaosError): boolean {
  const refusals: readonly number[] = [ErrorCode.RPC_AUTH_FAILURE, ErrorCode.MND_INVALID_USER];
  return !(error instanceof NetworkError) && refusals.includes(error.code);
}

async function ports(
  { host, screen }: NetTest,
  named: Readonly<Record<string, number>>,
): Promise<number> {
  let failed = 0;
  for (const [name, port] of Object.entries(named)) {
    const failure = await probeTcp(host, port);
    if (failure !== undefined) failed++;
    await screen.write(`${name} ${host}:${port}: ${failure ?? 'ok'}\n`);
  }
  return failed === 0 ? 0 : 1;
}

async function serve({ port, screen, untilStopped }: NetTest): Promise<number> {
  const echo = await openEcho(port);
  await screen.write(`work as server, startPort:${port} endPort:${port + TESTED_PORTS - 1}\n`);
  for (const one of echo.taken) screen.warn(`${one}\n`);
  await untilStopped();
  echo.close();
  return echo.taken.length === 0 ? 0 : 1;
}
