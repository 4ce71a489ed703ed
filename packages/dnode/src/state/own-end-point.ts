/** Endpoints derived from taos.cfg. */
import type { Config } from '@tdnode/common';

/** This dnode's `fqdn:port`, by which other dnodes know it. */
export function endPointOf({ fqdn, serverPort }: Config): string {
  return `${fqdn}:${serverPort}`;
}

/** Host names are case-insensitive. */
export function isOwnEndPoint(config: Config, endPoint: string): boolean {
  return endPoint.toLowerCase() === endPointOf(config).toLowerCase();
}

/** The dnodes to contact for joining a cluster: firstEp and secondEp, excluding this dnode. */
export function seedNodesOf(config: Config): readonly string[] {
  return [...new Set([config.firstEp, config.secondEp])].filter(
    (one) => !isOwnEndPoint(config, one),
  );
}

/** Makes an endpoint or id from an unauthenticated message safe to log. */
export function printable(word: string): string {
  return word.replaceAll(/[^\w.:-]/g, '?');
}
