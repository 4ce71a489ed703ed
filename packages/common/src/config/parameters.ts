/**
 * The table of all taos.cfg parameters, in the order in which TDengine 2.1.2 prints them (the dump
 * of `taosd -C`). The loader, `show variables`, `taosd -C` and docs/reference/config.md are all
 * derived from it. An empty default of a string may be filled in from the host.
 *
 * Flags:
 * - `server`, `client`: which programs read the parameter
 * - `show`: listed by `show variables`
 * - `clusterWide`: a cluster setting (cluster-settings.ts)
 * - `overridable`: a cluster setting only while `alter cluster` has set it
 * - `adaptive`: its default depends on more than this table, so `Config` says whether it is set
 * - `alterable`: accepted by `alter dnode`
 * - `log`: concerns logging
 * - `hidden`: not dumped
 * - `secret`: dumped as asterisks
 * - `strict`: deletes or places data, so a line that is not fully understood is an error
 * - `fixed`: set by the build, not by a file
 * - `unused`: accepted and validated for compatibility with TDengine 2.1.2, but without effect
 */

import { alertParameters } from './table/alerts.ts';
import { backupParameters } from './table/backup.ts';
import { feedParameters } from './table/feed.ts';
import { clusterParameters } from './table/cluster.ts';
import { logParameters } from './table/log.ts';
import { serviceParameters } from './table/service.ts';
import { transferParameters } from './table/transfers.ts';
import type { NumberParameter } from './table/row.ts';

export type { NumberParameter, Parameter, TextParameter } from './table/row.ts';

/** All parameters, by name. */
export const parameters = {
  ...clusterParameters,
  ...serviceParameters,
  ...logParameters,
  ...backupParameters,
  ...feedParameters,
  ...alertParameters,
  ...transferParameters,
} as const;

/** The name of a parameter. */
export type ParameterName = keyof typeof parameters;

/** The value of every parameter. */
export type Config = {
  readonly [N in ParameterName]: (typeof parameters)[N] extends NumberParameter ? number : string;
} & {
  /** Of the parameters with the flag `adaptive`, those that nobody has set. */
  readonly unset: readonly ParameterName[];
};

/** All names, in the table's order. */
export const parameterNames = Object.keys(parameters) as readonly ParameterName[];

/** Whether a parameter has the given flag. */
export function hasFlag(name: ParameterName, flag: string): boolean {
  return parameters[name].flags.split(' ').includes(flag);
}
