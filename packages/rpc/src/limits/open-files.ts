/**
 * Divides the process's file descriptor limit among its ports, so that a connection flood on one
 * port starves neither the database files nor the other ports.
 */
import { readKernelFile } from '@tdnode/common';

const LIMITS = '/proc/self/limits';

/**
 * Returns the hard limit of open files, to which the runtime has raised the soft limit; Infinity if
 * it is unlimited or unknown.
 */
export function openFilesMax(limits = readKernelFile(LIMITS) ?? ''): number {
  return Number(/^Max open files +\S+ +(\d+)/mu.exec(limits)?.[1] ?? Infinity);
}

/** Returns a port's connection limit: `wanted`, capped at `share` of the open file limit. */
export function socketsWithin(wanted: number, share: number, openFiles = openFilesMax()): number {
  return Math.min(wanted, Math.max(1, Math.floor(openFiles * share)));
}
