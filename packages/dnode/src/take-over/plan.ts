import { dnodeOf } from '@tdnode/common';
import { replicas, votersAndStandby, type Config } from '@tdnode/sync';

/** A vgroup's replica on this dnode. */
export interface LocalCopy {
  readonly vgId: number;
  /** The database name, or `(metadata)` for the mnode. */
  readonly name: string;
  readonly config: Config;
  readonly lastVersion: number;
  /** Whether its WAL has lost its end, so that it waits for all other replicas before it votes. */
  readonly hasCutTail: boolean;
}

/** The local replicas whose vgroups have lost their majority, or wait for a lost dnode. */
export interface TakeOverPlan {
  /** The replicas that this dnode takes over. */
  readonly taken: readonly LocalCopy[];
  /**
   * The replicas that cannot be taken over because they are neither a voter nor the standby: they
   * never caught up or are being resynchronized.
   */
  readonly incomplete: readonly LocalCopy[];
  /** The replicas with a cut tail that stop waiting. Their vgroups still have a majority, and elect a leader. */
  readonly released: readonly LocalCopy[];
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
  const awaitsGone = ({ config, hasCutTail }: LocalCopy): boolean =>
    hasCutTail && replicas(config).some((id) => gone.has(dnodeOf(id)));
  return {
    taken: waiting.filter(isComplete),
    incomplete: waiting.filter((copy) => !isComplete(copy)),
    released: copies.filter((copy) => awaitsGone(copy) && !waiting.includes(copy)),
  };
}
