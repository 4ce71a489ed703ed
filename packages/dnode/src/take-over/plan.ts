/** Which vgroups of this host wait for dnodes that are gone for good. Pure. */
import { dnodeOf } from '@tdnode/common';
import { holders, type Config } from '@tdnode/sync';

/** A vgroup with a copy here. */
export interface LocalCopy {
  readonly vgId: number;
  /** `metadata`, or the database. */
  readonly name: string;
  readonly config: Config;
  readonly lastVersion: number;
}

/** What is to be done about one of them. */
export interface TakeOverPlan {
  /** Nobody else can lead them: this host takes them over. */
  readonly taken: readonly LocalCopy[];
  /** Nobody can lead them, and the copy here never had everything, or is being filled again. */
  readonly incomplete: readonly LocalCopy[];
}

/** `self` and `gone` are dnode ids. */
export function planTakeOver(
  copies: readonly LocalCopy[],
  self: number,
  gone: ReadonlySet<number>,
): TakeOverPlan {
  const waiting = copies.filter(({ config: { voters } }) => {
    const left = voters.filter((id) => !gone.has(dnodeOf(id)));
    return left.length * 2 <= voters.length;
  });
  const isWhole = ({ config }: LocalCopy): boolean =>
    holders(config).some((id) => dnodeOf(id) === self);
  return {
    taken: waiting.filter(isWhole),
    incomplete: waiting.filter((copy) => !isWhole(copy)),
  };
}
