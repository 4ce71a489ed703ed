import { isDeepStrictEqual } from 'node:util';
import { ErrorCode, TaosError } from '@tdnode/common';
import {
  NEW_STREAM_SOURCE,
  type Service,
  type StreamSource,
  type sourceCalls,
} from '@tdnode/contracts';
import { dbByName } from '../catalog/databases.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { rollupOf } from '../sdb/rollups.ts';
import { withLosses } from '../sdb/source-losses.ts';
import { sourceReaders } from '../sdb/stream-sources.ts';

/** The handlers of `sourceCalls`. */
export function sourceService(context: Context): Service<typeof sourceCalls> {
  return {
    streamSource: async ({ db, uid }) => storedSource(context, db, uid),
    usefulDays: async ({ db, schemaUid }) => usefulDays(context, db, schemaUid),
    updateSource: async (request) => {
      const { db, uid, heldFrom, recalculated, losses, refilled, stateCount, skipped } = request;
      const before = storedSource(context, db, uid);
      const { rollup } = dbByName(context, db).streams.get(uid)!;
      // The caller has yet to learn of an added function, so the work that it reports is not done.
      if (stateCount !== undefined && stateCount !== rollup?.states.length) return before;
      const remaining = before.losses.filter(
        (loss) => !refilled.some((one) => isDeepStrictEqual(one, loss)),
      );
      const pending = before.recalculations.filter(({ id }) => !recalculated.includes(id));
      const outdated =
        refilled.length > 0 && before.skipped ? [...refilled, before.skipped] : refilled;
      const added = outdated.map(({ from, to }) => ({ id: context.sdb.version + 1, from, to }));
      const source = {
        ...before,
        ...(heldFrom === undefined ? {} : { heldFrom }),
        ...(skipped && { skipped }),
        losses: withLosses(remaining, losses),
        recalculations: [...pending, ...added],
      };
      await commit(context, [{ kind: 'setStreamSource', db, uid, source }]);
      return source;
    },
  };
}

function usefulDays(context: Context, dbName: string, schemaUid: number): number {
  const db = dbByName(context, dbName);
  const readers = sourceReaders(stateOf(context)).filter(({ schema }) => schema.uid === schemaUid);
  const needed = readers.map(({ stream }) => rollupOf(db, stream.uid)?.keepDays ?? Infinity);
  // A supertable that is gone has no `keep`, and the write will learn of the drop from its vnode.
  return Math.max(db.schemaByUid.get(schemaUid)?.keep ?? Infinity, ...needed);
}

/** Throws if the query has ended, so that a last run does not take its source for complete. */
export function storedSource(context: Context, db: string, uid: number): StreamSource {
  const stream = dbByName(context, db).streams.get(uid);
  if (stream !== undefined) return stream.source ?? NEW_STREAM_SOURCE;
  throw new TaosError(ErrorCode.MND_INVALID_STREAM_ID, undefined, {
    detail: 'the continuous query has ended',
  });
}
