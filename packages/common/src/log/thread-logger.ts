/**
 * Logging from worker threads: they post entries to the main thread, whose loggers filter and write
 * them.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { logModules, type Logger, type LogLevel, type LogModule } from './logger.ts';

const KEY = 'tdnode:debug-modules';

/** One line of a worker thread. */
export interface LogEntry {
  readonly level: LogLevel;
  readonly module: LogModule;
  readonly text: string;
  /** The thread's name, such as `engine-0`. */
  readonly thread: string;
}

/**
 * Shares the debug levels with all threads started later. Returns the function that sets whether a
 * module logs debug lines.
 */
export function shareDebugLevels(): (module: LogModule, isDebug: boolean) => void {
  const cells = new Uint8Array(new SharedArrayBuffer(logModules.length));
  setEnvironmentData(KEY, cells);
  return (module, isDebug) =>
    void Atomics.store(cells, logModules.indexOf(module), Number(isDebug));
}

/**
 * The logger of a worker thread. It builds a debug text only if the main thread would write it.
 * Other levels are always posted, because package `monitor` records them whatever the log level is.
 */
export function threadLogger(thread: string, post: (entry: LogEntry) => void): Logger {
  const cells = getEnvironmentData(KEY) as Uint8Array | undefined;
  return {
    error: (module, text) => post({ level: 'error', module, text, thread }),
    warn: (module, text) => post({ level: 'warn', module, text, thread }),
    info: (module, text) => post({ level: 'info', module, text, thread }),
    debug: (module, text) => {
      if (cells === undefined || Atomics.load(cells, logModules.indexOf(module)) === 1)
        post({ level: 'debug', module, text: text(), thread });
    },
  };
}

/** Passes a worker thread's entry to a logger of the main thread. */
export function relayLogEntry(logger: Logger, { level, module, text, thread }: LogEntry): void {
  if (level === 'debug') logger.debug(module, () => text, thread);
  else logger[level](module, text, thread);
}
