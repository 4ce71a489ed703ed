/** The server's lifecycle: logging, startup checks, folder locks, services and shutdown. */
import {
  ReloadableRemotes,
  collectWhenIdle,
  debugFlags,
  describeProblem,
  dumpLine,
  formatProblem,
  hasFlag,
  lacksCodeCache,
  openFileLogger,
  parameterNames,
  releaseName,
  systemClock,
  timeZone,
  logBugs,
} from '@tdnode/common';
import type { Config, FileLogger } from '@tdnode/common';
import { StartupError, startupMessage, openServer, type Server } from '@tdnode/server';
import { featureFaults } from '../config/config-faults.ts';
import { reloadConfig } from '../config/config-reload.ts';
import type { DataDirChoice } from '../disks/data-dir.ts';
import { openDisks, type DataDisks } from '../disks/data-disks.ts';
import { processPlatform } from '../platform/platform.ts';
import type { ServiceState } from './service-manager.ts';
import { notifyServiceManager } from './service-manager.ts';
import { onLogSignals, onReloadSignal, onStopSignal } from './signals.ts';
import { checkListenHost } from '../host/listen-checks.ts';
import { checkFolder, checkFqdn, warnOfLimits } from '../host/startup-checks.ts';
import { welcomeLines } from '../config/unconfigured.ts';

/** A shutdown that takes longer is aborted. Acknowledged writes are already in the WAL. */
const STOP_LIMIT_MS = 60_000;

/** The value that SIGUSR1 gives all debug flags: error, warning, info and debug, to the file. */
const VERBOSE_FLAG = 143;

/**
 * Exit status of a dnode that was dropped from its cluster. The systemd unit does not restart on
 * it.
 */
const DROPPED_STATUS = 78;

/** Runs the server until a stop signal or a fatal error. Resolves with the exit status. */
export async function runDaemon(
  file: DataDirChoice,
  isNewCluster: boolean,
  printToStderr: (line: string) => void,
): Promise<number> {
  const { config, problems } = file;
  for (const problem of problems) printToStderr(formatProblem(problem));
  let server: Server | undefined;
  let logger: FileLogger | undefined;
  let stopLoggingBugs: (() => void) | undefined;
  const remotes = new ReloadableRemotes(config);
  onReloadSignal(() => {
    if (logger !== undefined) reloadConfig(file, remotes, logger);
    server?.core.certificates.reload(); // polling detects a change during startup
  });
  let disks: DataDisks | undefined;
  try {
    if (problems.some(({ level }) => level === 'error')) {
      throw new StartupError('the configuration has errors, taosd does not start');
    }
    const resolving = checkFqdn(config.fqdn);
    resolving.catch(() => undefined); // awaited below
    checkFolder('logDir', config.logDir);
    checkFolder('dataDir', config.dataDir);
    logger = await openLog(config, printToStderr);
    stopLoggingBugs = logBugs(logger, systemClock);
    handleLogSignals(config, logger);
    for (const problem of problems) logger.warn('UTL', describeProblem(problem));
    logStart(config, logger);
    warnOfLimits(config, logger);
    void warnOfFaults(config, logger, printToStderr);
    disks = openDisks(file.dirs);
    for (const folder of disks.secondary) logger.info('DND', `dataDir ${folder} also holds vnodes`);
    for (const failure of disks.failures) {
      printToStderr(`taosd: ${failure}`);
      logger.error('DND', failure);
    }
    const unreachable = await checkListenHost(config);
    if (unreachable !== undefined) {
      printToStderr(`taosd: ${unreachable}`);
      logger.warn('DND', unreachable);
    }
    const warning = await resolving;
    if (warning !== undefined) logger.warn('DND', warning);
    const platform = processPlatform(config, {
      log: logger,
      remotes,
      fileParameters: new Set(file.entries.map(({ name }) => name)),
      secondaryDirs: disks.secondary,
      isNewCluster,
      isFqdnLocal: warning === undefined,
    });
    server = await openServer(config, platform);
    logger.info('DND', 'TDengine is initialized successfully');
    if (file.isMissing) for (const line of welcomeLines(config)) printToStderr(line);
    collectWhenIdle();
    notifySystemd('READY=1', logger);
    return await untilStopped(server, logger, printToStderr);
  } catch (error) {
    const message = startupMessage(error);
    printToStderr(`taosd: ${message}`);
    logger?.error('DND', message);
    return 1;
  } finally {
    disks?.[Symbol.dispose]();
    stopLoggingBugs?.();
    await logger?.close();
  }
}

/** The start does not wait for this, since a backup folder may be on a mount that hangs. */
async function warnOfFaults(
  config: Config,
  logger: FileLogger,
  printToStderr: (line: string) => void,
): Promise<void> {
  for (const fault of await featureFaults(config, process.env)) {
    printToStderr(`warning: ${fault}`);
    logger.warn('UTL', fault);
  }
}

function openLog(config: Config, printToStderr: (line: string) => void): Promise<FileLogger> {
  return openFileLogger(config, {
    clock: systemClock,
    zone: timeZone(config.timezone),
    pid: process.pid,
    terminal: (line) => printToStderr(line.trimEnd()),
  });
}

function handleLogSignals(config: Config, logger: FileLogger): void {
  onLogSignals({
    verbose: () => {
      logger.setFlags(debugFlags({ ...config, debugFlag: VERBOSE_FLAG }));
      logger.info('DND', `SIGUSR1 received, debugFlag is ${VERBOSE_FLAG} until the next restart`);
    },
    newFile: () => {
      logger.rotate();
      logger.info('DND', 'SIGUSR2 received, rotating the log file');
    },
  });
}

function logStart(config: Config, logger: FileLogger): void {
  logger.info('DND', 'start to initialize TDengine');
  logger.info('DND', `${releaseName} on Node.js ${process.versions.node}`);
  if (lacksCodeCache())
    logger.info(
      'DND',
      'the code cache does not fit this Node.js or its NODE_OPTIONS, so the start is slower; a build with both writes one that does',
    );
  logger.info('UTL', `localEp is: ${config.fqdn}:${config.serverPort}`);
  logger.info('UTL', '==================================');
  for (const name of parameterNames) {
    if (!hasFlag(name, 'hidden')) logger.info('UTL', dumpLine(config, name, systemClock.now()));
  }
  logger.info('UTL', '==================================');
}

function notifySystemd(state: ServiceState, logger: FileLogger): void {
  notifyServiceManager(state, process.env).catch((error: unknown) => {
    logger.error('DND', `could not notify systemd of ${state}: ${startupMessage(error)}`);
  });
}

/**
 * Waits for a stop signal, the removal of this dnode or a fatal error, then stops the services.
 * Resolves with the exit status.
 */
function untilStopped(
  server: Server,
  logger: FileLogger,
  printToStderr: (line: string) => void,
): Promise<number> {
  return new Promise((resolve) => {
    const stop = (status: number): void => {
      notifySystemd('STOPPING=1', logger);
      setTimeout(() => {
        logger.error('DND', 'shutdown timed out, exiting');
        resolve(1);
      }, STOP_LIMIT_MS).unref();
      server.stop().then(
        () => resolve(status),
        (error: unknown) => {
          logger.error('DND', `shutdown failed: ${startupMessage(error)}`);
          resolve(1);
        },
      );
    };
    onStopSignal((signal) => {
      logger.info('DND', `${signal} received, taosd is stopping`);
      stop(0);
    });
    const stopOnDrop = async (): Promise<void> => {
      const message = await server.dropped;
      printToStderr(`taosd: ${message}`);
      logger.error('DND', message);
      stop(DROPPED_STATUS);
    };
    void stopOnDrop();
    const stopOnLoss = async (): Promise<void> => {
      const error = await server.lost;
      const message = `fatal error, taosd exits and must be restarted: ${startupMessage(error)}`;
      printToStderr(`taosd: ${message}`);
      logger.error('DND', message);
      stop(1);
    };
    void stopOnLoss();
    process.once('uncaughtException', (error) => {
      logger.error('DND', `internal error: ${startupMessage(error)}`);
      process.stderr.write(`taosd: internal error: ${startupMessage(error)}\n`);
      stop(1);
    });
  });
}
