/**
 * Maps TDengine's debug flags to log levels. Bits: 1 errors, 2 warnings and information, 4 debug,
 * 64 terminal, 128 file.
 */
import type { Config, ParameterName } from '../config/parameters.ts';
import type { LogLevel, LogModule } from './logger.ts';

/** The flag that makes lines appear on the terminal too. */
export const TERMINAL_BIT = 64;

/** One flag per module. */
export type DebugFlags = Readonly<Record<LogModule, number>>;

const parameterOf = {
  DND: 'dDebugFlag',
  MND: 'mDebugFlag',
  SDB: 'sdbDebugFlag',
  VND: 'vDebugFlag',
  TDB: 'tsdbDebugFlag',
  WAL: 'wDebugFlag',
  SYN: 'sDebugFlag',
  QRY: 'qDebugFlag',
  HTP: 'httpDebugFlag',
  MON: 'monDebugFlag',
  UTL: 'uDebugFlag',
} as const satisfies Record<LogModule, ParameterName>;

/**
 * Returns each module's flag. If `debugFlag` is not 0, it overrides all the per-module parameters.
 */
export function debugFlags(config: Config): DebugFlags {
  const flags = Object.entries(parameterOf).map(([module, name]) => [
    module,
    config.debugFlag === 0 ? config[name] : config.debugFlag,
  ]);
  return Object.fromEntries(flags) as DebugFlags;
}

/** The most detailed level whose bit is set. It includes the more severe levels. */
export function levelOf(flag: number): LogLevel | 'silent' {
  if ((flag & 4) !== 0) return 'debug';
  if ((flag & 2) !== 0) return 'info';
  return (flag & 1) === 0 ? 'silent' : 'error';
}
