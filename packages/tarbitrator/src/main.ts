/** The default location of taos.cfg. */
import fs from 'node:fs';
import path from 'node:path';
import { helpText } from '@tdnode/cli';
import {
  TaosError,
  nodeFileSystem,
  openFileLogger,
  parseConfig,
  readHostDefaults,
  releaseName,
  systemClock,
  timeZone,
  logBugs,
  reportIfBug,
  type Config,
  type FileLogger,
} from '@tdnode/common';
import { CertificateFiles, ClusterSecret } from '@tdnode/rpc';
import { parseArguments, program, type Command } from './arguments.ts';
import { startArbitrator } from './service.ts';

const DEFAULT_CONFIG = '/etc/taos';
/** Files get mode 640 and folders 750, so that other users cannot read votes and logs. */
const PRIVATE_MASK = 0o027;

/**
 * Runs `tarbitrator` with the given arguments until a signal arrives. Resolves with the exit
 * status: 0 on success, or 1 after an error, which is written to stderr and the log.
 */
export async function main(args: readonly string[]): Promise<number> {
  process.umask(PRIVATE_MASK);
  let logger: FileLogger | undefined;
  let stopLoggingBugs: (() => void) | undefined;
  try {
    const command = parseArguments(args);
    if (command.kind === 'help') {
      process.stdout.write(helpText(program));
      return 0;
    }
    const config = configOf(command);
    fs.mkdirSync(command.logDir, { recursive: true });
    logger = await openFileLogger(config, {
      clock: systemClock,
      zone: timeZone(config.timezone),
      pid: process.pid,
    });
    stopLoggingBugs = logBugs(logger, systemClock);
    await run(command, config, logger);
    return 0;
  } catch (error) {
    reportIfBug(error);
    const message = errorMessageOf(error);
    process.stderr.write(`tarbitrator: ${message}\n`);
    logger?.error('SYN', message);
    return 1;
  } finally {
    stopLoggingBugs?.();
    await logger?.close();
  }
}

function errorMessageOf(error: unknown): string {
  if (error instanceof TaosError && error.detail !== undefined) return error.detail;
  return error instanceof Error ? error.message : String(error);
}

type Run = Extract<Command, { readonly kind: 'run' }>;

async function run(command: Run, config: Config, logger: FileLogger): Promise<void> {
  const { dataDir, port } = command;
  const certificates = new CertificateFiles(config, systemClock, logger);
  process.on('SIGHUP', () => certificates.reload());
  const arbitrator = await startArbitrator({
    fs: nodeFileSystem,
    dataDir,
    endPoint: `${config.fqdn}:${port}`,
    listenHost: config.listenHost,
    port,
    secret: new ClusterSecret({
      fs: nodeFileSystem,
      file: `${dataDir}/secret.json`,
      preset: config.clusterSecret,
      isMember: false,
    }),
    version: config.version,
    electionTimeoutMs: config.electionTimeout,
    tls: certificates.tls,
    logger,
  });
  logger.info('SYN', `${releaseName} on Node.js ${process.versions.node}`);
  logger.info('SYN', `tarbitrator listening on port ${arbitrator.port}, data folder ${dataDir}`);
  const signalled = new Promise<string>((resolve) => {
    for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => resolve(name));
  });
  const signal = await Promise.race([signalled, arbitrator.lost]);
  logger.info('SYN', `${signal} received, tarbitrator is stopping`);
  certificates.close();
  await arbitrator.close();
}

/** Reads taos.cfg and applies the command line's overrides. */
function configOf({ configPath, logDir, debugFlag }: Run): Config {
  const place = configPath ?? DEFAULT_CONFIG;
  const isFile = fs.statSync(place, { throwIfNoEntry: false })?.isFile() === true;
  const file = isFile ? place : path.join(place, 'taos.cfg');
  const isThere = configPath !== undefined || fs.existsSync(file);
  const source = isThere ? fs.readFileSync(file) : '';
  const { config } = parseConfig(source, file, readHostDefaults());
  return { ...config, logDir, ...(debugFlag === undefined ? {} : { debugFlag }) };
}
