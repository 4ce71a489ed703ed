/**
 * The server's log: one pino child logger per module, at the level of its debug flag, writing to
 * the rotating files.
 */
import type { Logger as Pino } from 'pino';
import { systemClock, type Clock } from '../clock/clock.ts';
import { freeMinimumOf } from '../config/free-minimum.ts';
import type { Config } from '../config/parameters.ts';
import { LOG_LENGTH_MAX, cutText } from '../text/cut-text.ts';
import type { TimeZone } from '../time/time-zone.ts';
import { timeZone } from '../time/zone.ts';
import { TERMINAL_BIT, debugFlags, levelOf, type DebugFlags } from './debug-flags.ts';
import { LogFiles } from './log-files.ts';
import { jsonFormat, textFormat, type LogFormat, type LogRecord } from './log-formats.ts';
import { logModules, type Logger, type LogLevel, type LogModule } from './logger.ts';
import { shareDebugLevels } from './thread-logger.ts';

/** A logger that owns its files. It cuts messages to `LOG_LENGTH_MAX`. */
export interface FileLogger extends Logger {
  /** Changes the levels in all threads (`alter dnode … debugFlag`). */
  setFlags(flags: DebugFlags): void;
  /** Rotates the log, so that the next line begins a new file (`resetlog`, SIGUSR2). */
  rotate(): void;
  /** Hands all buffered lines to the operating system. */
  flush(): void;
  /** Flushes and closes; later lines are dropped. */
  close(): Promise<void>;
}

/** What a file logger needs besides the configuration. */
export interface FileLoggerOptions {
  readonly clock: Clock;
  readonly zone: TimeZone;
  readonly pid: number;
  /** Receives the lines of modules whose flag has the terminal bit. */
  readonly terminal?: (line: string) => void;
}

const MAIN_THREAD = 'main';

/**
 * Opens `logDir/taosdlog.0` or `.1`; rejects if the folder is not writable. pino is loaded lazily,
 * so that worker threads and the tools do not pay for it.
 */
export async function openFileLogger(
  config: Config,
  { clock, zone, pid, terminal }: FileLoggerOptions,
): Promise<FileLogger> {
  const { pino } = await import('pino');
  const format = chooseFormat(config, zone);
  const micros = microsecondClock(clock);
  const now = (): string => format.time(micros());
  const files = openFiles(config, clock, format, (message) => ({
    level: 'warn',
    time: now(),
    pid,
    module: 'UTL',
    thread: MAIN_THREAD,
    message,
  }));
  const toStdout =
    config.logStdout === 1 ? stdoutWriter((text) => log('warn', 'UTL', text)) : undefined;
  let flags = debugFlags(config);
  const root = pino(
    {
      base: { pid },
      messageKey: 'message',
      timestamp: () => `,"time":"${now()}"`,
      formatters: { level: (level) => ({ level }) },
    },
    {
      write(json) {
        const record = JSON.parse(json) as LogRecord;
        const line = format.line(record, json);
        files.write(line);
        if (toStdout !== undefined) toStdout(line);
        else if ((flags[record.module] & TERMINAL_BIT) !== 0) terminal?.(line);
      },
    },
  );
  const children = Object.fromEntries(
    logModules.map((module) => [module, root.child({ module })]),
  ) as Record<LogModule, Pino>;
  const notifyThreads = shareDebugLevels();
  const setFlags = (next: DebugFlags): void => {
    flags = next;
    for (const module of logModules) {
      children[module].level = levelOf(flags[module]);
      notifyThreads(module, children[module].isLevelEnabled('debug'));
    }
  };
  setFlags(flags);
  const flush = (): void => files.flush();
  process.once('exit', flush);
  const log = (level: LogLevel, module: LogModule, text: string, thread = MAIN_THREAD): void =>
    children[module][level]({ thread }, cutText(text, LOG_LENGTH_MAX));
  return {
    error: (module, text, thread) => log('error', module, text, thread),
    warn: (module, text, thread) => log('warn', module, text, thread),
    info: (module, text, thread) => log('info', module, text, thread),
    debug: (module, text, thread) => {
      if (children[module].isLevelEnabled('debug')) log('debug', module, text(), thread);
    },
    setFlags,
    rotate: () => files.rotate(),
    flush,
    close: () => {
      process.off('exit', flush);
      return files.close();
    },
  };
}

/** Appends one error to the current log file, from a thread that cannot rely on the log's owner. */
export function appendErrorLine(
  config: Config,
  timeMs: number,
  entry: Pick<LogRecord, 'module' | 'thread' | 'message'>,
): void {
  const format = chooseFormat(config, timeZone(config.timezone));
  const time = format.time(timeMs * 1000);
  const record: LogRecord = { level: 'error', time, pid: process.pid, ...entry };
  const neverRotating = { ...config, numOfLogLines: Infinity };
  const files = openFiles(neverRotating, systemClock, format, (message) => ({
    ...record,
    message,
  }));
  files.write(format.line(record, JSON.stringify(record)));
  void files.close();
}

/** Writes to standard output until that fails: a reader that goes away must not end the server. */
function stdoutWriter(warn: (text: string) => void): (line: string) => void {
  let isOpen = true;
  process.stdout.on('error', ({ message }: Error) => {
    isOpen = false;
    warn(`standard output takes no more lines: ${message}`);
  });
  return (line) => {
    if (isOpen) process.stdout.write(line);
  };
}

function chooseFormat({ logFormat }: Config, zone: TimeZone): LogFormat {
  return logFormat === 'json' ? jsonFormat() : textFormat(zone);
}

/** Opens the log files. `noticeOf` builds the record for a message about the files themselves. */
function openFiles(
  config: Config,
  clock: Clock,
  format: LogFormat,
  noticeOf: (message: string) => LogRecord,
): LogFiles {
  return new LogFiles({
    folder: config.logDir,
    name: 'taosdlog',
    maxLines: config.numOfLogLines,
    keepDays: config.logKeepDays,
    isAsync: config.asyncLog === 1,
    minimum: freeMinimumOf(config, 'minimalLogDirGB'),
    clock,
    banner: format.banner,
    notice: (message) => format.notice(noticeOf(message)),
  });
}

/** Microseconds since the epoch: the wall clock, refined by the monotonic one. */
function microsecondClock(clock: Clock): () => number {
  let ahead = clock.now() - clock.monotonic();
  return () => {
    const wall = clock.now();
    if (Math.abs(wall - ahead - clock.monotonic()) > 1000) ahead = wall - clock.monotonic(); // the wall clock jumped
    return Math.round((clock.monotonic() + ahead) * 1000);
  };
}
