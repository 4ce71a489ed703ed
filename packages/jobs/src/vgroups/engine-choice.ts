/** A dnode that gets a new vnode. */
export interface EngineHost {
  readonly engines: number;
  /** The vgroups of the same database that it has. */
  readonly vgIds: readonly number[];
}

/**
 * A vnode runs on engine thread `vgId mod engines`. Returns the first id from `nextVgId` on whose
 * vnodes share their threads with the fewest others.
 */
export function idOnIdleEngines(nextVgId: number, hosts: readonly EngineHost[]): number {
  const choices = Math.max(1, ...hosts.map(({ engines }) => engines));
  const neighbours = Array.from({ length: choices }, (_, skipped) => {
    const vgId = nextVgId + skipped;
    return hosts.flatMap(({ engines, vgIds }) =>
      vgIds.filter((id) => id % engines === vgId % engines),
    ).length;
  });
  return nextVgId + neighbours.indexOf(Math.min(...neighbours));
}
