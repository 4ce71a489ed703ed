/** The interface through which all code logs, with TDengine's module names. */

/** The modules, each of which has its own log level. */
export const logModules = [
  'DND',
  'MND',
  'SDB',
  'VND',
  'TDB',
  'WAL',
  'SYN',
  'QRY',
  'HTP',
  'MON',
  'UTL',
] as const;

/** One of `logModules`. */
export type LogModule = (typeof logModules)[number];

/** Logs lines under a module. `thread` is set only on lines relayed from a worker thread. */
export interface Logger {
  error(module: LogModule, text: string, thread?: string): void;
  warn(module: LogModule, text: string, thread?: string): void;
  info(module: LogModule, text: string, thread?: string): void;
  /** The text is a function so that it costs nothing when the module's debug flag is off. */
  debug(module: LogModule, text: () => string, thread?: string): void;
}

/** The level of a line; the names are pino's. */
export type LogLevel = keyof Logger;

/** Drops everything: for tests and tools. */
export const silentLogger: Logger = {
  error: () => {},
  warn: () => {},
  info: () => {},
  debug: () => {},
};
