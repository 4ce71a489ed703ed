import { once } from 'node:events';
import { createServer } from 'node:net';
import {
  REST_OFFSET,
  listenAddress,
  silentLogger,
  systemClock,
  systemCodeOf,
  type Config,
  type Finding,
} from '@tdnode/common';
import { TRANSPORT_OFFSET } from '@tdnode/dnode';
import { CertificateFiles, namesHost } from '@tdnode/rpc';
import {
  capsOf,
  reducedSettings,
  requiresPostgresTls,
  restSettings,
  StartupError,
  reasonOf,
  startupMessage,
} from '@tdnode/server';
import { checkFqdn, requireWritable } from '../host/startup-checks.ts';

type Warn = (text: string) => void;

/**
 * Runs the steps of a start that can refuse a setting, and returns their findings. It writes nothing
 * and takes none of the configured ports, since the server may be running.
 */
export async function rehearseStart(config: Config): Promise<Finding[]> {
  // By text, because several steps may refuse the same setting.
  const findings = new Map<string, Finding['level']>();
  const warn: Warn = (text) => void findings.set(text, 'warning');
  const steps: (() => unknown)[] = [
    () => checkName(config, warn),
    () => checkOwnFolder('logDir', config, warn),
    () => checkOwnFolder('dataDir', config, warn),
    () => reducedSettings(config, capsOf(config)).forEach(warn),
    () => checkServices(config, warn),
    () => checkPortNumbers(config),
    () => checkAddresses(config),
  ];
  for (const step of steps) {
    try {
      await step();
    } catch (error) {
      findings.set(startupMessage(error), 'error');
    }
  }
  return Array.from(findings, ([text, level]) => ({ level, text }));
}

async function checkName({ fqdn }: Config, warn: Warn): Promise<void> {
  const warning = await checkFqdn(fqdn);
  if (warning !== undefined) warn(warning);
}

function checkOwnFolder(parameter: 'logDir' | 'dataDir', config: Config, warn: Warn): void {
  try {
    requireWritable(parameter, config[parameter]);
  } catch (error) {
    if (!(error instanceof StartupError) || systemCodeOf(error.cause) !== 'EACCES') throw error;
    // These folders belong to the service's user, who is seldom the one that runs the check.
    warn(`${error.message}; taosd does not start as this user`);
  }
}

/** Loads the certificates, and derives the settings of the ports that use them. */
function checkServices(config: Config, warn: Warn): void {
  const certificates = new CertificateFiles(config, systemClock, silentLogger);
  certificates.close();
  const { tls, validities } = certificates;
  if (config.http === 1) restSettings(config, 1, tls);
  if (config.postgresPort !== 0) requiresPostgresTls(config, tls);
  if (tls !== undefined && !namesHost(tls, config.fqdn))
    warn(
      `tlsCert ${config.tlsCert} does not name fqdn ${config.fqdn}, so other dnodes will reject it`,
    );
  const now = systemClock.now();
  for (const { parameter, notBefore, notAfter } of validities) {
    if (notBefore <= now && now <= notAfter) continue;
    const period = [notBefore, notAfter].map((ms) => new Date(ms).toISOString()).join(' to ');
    throw new StartupError(`${parameter} ${config[parameter]} is valid only from ${period}`);
  }
}

/** Compares the TCP ports. statsdPort is the only one for UDP. */
function checkPortNumbers(config: Config): void {
  const { serverPort } = config;
  const uses = new Map([
    [serverPort, 'serverPort'],
    [serverPort + TRANSPORT_OFFSET, 'the replication port'],
  ]);
  if (config.http === 1) uses.set(serverPort + REST_OFFSET, 'the REST port');
  for (const parameter of ['postgresPort', 'opentsdbTelnetPort'] as const) {
    const port = config[parameter];
    if (uses.has(port)) throw new StartupError(`${parameter} ${port} is also ${uses.get(port)}`);
    if (port !== 0) uses.set(port, parameter);
  }
}

async function checkAddresses(config: Config): Promise<void> {
  await checkAddress('listenHost', config.listenHost);
  if (config.postgresPort !== 0) await checkAddress('postgresHost', config.postgresHost);
  if (config.statsdPort !== 0 || config.opentsdbTelnetPort !== 0)
    await checkAddress('openPortsHost', config.openPortsHost);
}

/** Listens on any free port of the address for a moment. */
async function checkAddress(parameter: string, host: string): Promise<void> {
  if (host === '') return;
  const server = createServer().listen(listenAddress(host, 0));
  try {
    await once(server, 'listening');
  } catch (error) {
    throw new StartupError(
      `${parameter} ${host} is not an address of this host: ${reasonOf(error)}`,
    );
  }
  server.close();
}
