/** Endpoints derived from taos.cfg. */
import type { Config } from '@tdnode/common';

/** This dnode's `fqdn:port`, by which other dnodes know it. */
export function endPointOf({ fqdn, serverPort }: Config): string {
  return `${fqdn}:${serverPort}`;
}

/** The dnodes to contact for joining a cluster: firstEp and secondEp, excluding this dnode. */
export function seedNodesOf(config: Config): readonly string[] {
  const own = endPointOf(config);
  return [...new Set([config.firstEp, config.secondEp])].filter((one) => one !== own);
}
