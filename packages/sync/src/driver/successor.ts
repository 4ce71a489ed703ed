/**
 * The copy that takes the seat of one whose vgroup went on without what is committed there: at `walLevel` 1 a power cut took that from
 * all the others. Entries cannot mend it, so the master sends its files. The old copy keeps its log and its vote until they are there,
 * for two of three may have to begin anew at once. Then a whole new folder takes the place of the old one, with the old
 * one's id, term and vote, and a floor under the vote: docs/protocol/sync.md, 8.
 */
import type { HardState, ReplicaId } from '../core/types.ts';
import { SupersededError } from './refusal-error.ts';
import type { Core } from './replica-services.ts';
import type { Anchor } from './replica-state.ts';
import type { StagedFile } from './state-machine.ts';

/** Whether files up to `anchor`, offered by the master of term `offeredIn`, may take the place of this log, or of this copy. */
export function wantsFiles(core: Core, { version, term }: Anchor, offeredIn: number): boolean {
  return core.isContradicted ? offeredIn === core.term : core.wantsFiles(version, term);
}

/** To be called when a master's files are there, up to `anchor`. Throws SupersededError when they cannot follow what is here. */
export function endIfContradicted(
  core: Core,
  old: { readonly id: ReplicaId; readonly hardState: HardState },
  files: readonly StagedFile[],
  anchor: Anchor,
): void {
  if (!core.isContradicted) return;
  const why = `the vgroup continued without version ${core.commit}, which is committed here`;
  const past = { hardState: old.hardState, anchor, voteFloor: core.term };
  throw new SupersededError(why, {
    first: { owner: old.id, config: anchor.config.config, past },
    files,
  });
}
