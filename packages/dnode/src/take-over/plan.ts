import { dnodeOf } from '@tdnode/common';
import { votersAndStandby, type Config } from '@tdnode/sync';

/** A vgroup's replica on this dnode. */
export interface LocalCopy {
  readonly vgId: number;
  /** The database name, or `(metadata)` for the mnode. */
  readonly name: string;
  readonly config: Config;
  readonly lastVersion: number;
}

/** The local replicas whose vgroups have lost their majority. */
export interface TakeOverPlan {
  /** The replicas that this dnode takes over. */
  readonly taken: readonly LocalCopy[];
  /**
   * The replicas that cannot be taken over because they are neither a voter nor the standby: they
   * never caught up or are being resynchronized.
   */
  readonly incomplete: readonly LocalCopy[];
}

/**
 * Finds the vgroups that cannot elect a leader once the dnodes in `gone` are permanently lost.
 * `self` and `gone` are dnode ids. Has no side effects.
 */
export function planTakeOver(
  copies: readonly LocalCopy[],
  self: number,
  gone: ReadonlySet<number>,
): TakeOverPlan {
  const waiting = copies.filter(({ config: { voters } }) => {
    const left = voters.filter((id) => !gone.has(dnodeOf(id)));
    return left.length * 2 <= voters.length;
  });
  const isComplete = ({ config }: LocalCopy): boolean =>
    votersAndStandby(config).some((id) => dnodeOf(id) === self);
  return {
    taken: waiting.filter(isComplete),
    incomplete: waiting.filter((copy) => !isComplete(copy)),
  };
}
