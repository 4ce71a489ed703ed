/** A continuous query under the uids that a restore gives to its tables. Pure. */
import type { SourceLoss, StreamSource, StreamState } from '@tdnode/contracts';
import type { NewUids } from './new-uids.ts';

/**
 * Drops the uids of tables that are not restored, because in this cluster they may belong to other
 * tables.
 */
export function renumberedStream(stream: StreamState, uids: NewUids): StreamState {
  const { rollup, source, owners } = stream;
  const restored = [...(owners ?? [])].filter(([uid]) => uids.has(uid));
  return {
    ...stream,
    uid: uids.get(stream.uid)!,
    ...(source && { source: renumberedSource(source, uids) }),
    ...(owners && { owners: new Map(restored.map(([uid, child]) => [uids.get(uid)!, child])) }),
    ...(rollup && {
      rollup: {
        ...rollup,
        sourceUid: uids.get(rollup.sourceUid)!,
        ...(rollup.baseUid !== undefined && { baseUid: uids.get(rollup.baseUid)! }),
      },
    }),
  };
}

function renumberedSource(source: StreamSource, uids: NewUids): StreamSource {
  const renumbered = ({ uids: old, ...loss }: SourceLoss): SourceLoss => {
    const uid = old !== undefined && old.from === old.to ? uids.get(old.from) : undefined;
    return uid === undefined ? loss : { ...loss, uids: { from: uid, to: uid } };
  };
  const { losses, moves } = source;
  return {
    ...source,
    losses: losses.map(renumbered),
    ...(moves && { moves: moves.map(renumbered) }),
  };
}
