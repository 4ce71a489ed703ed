/** The handlers of `undoCalls`. */
import type { RequestOf, Service, Undoable, undoCalls } from '@tdnode/contracts';
import { dbByName } from '../catalog/databases.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { currentNames } from '../pipes/current-names.ts';
import { droppedColumnOf } from '../sdb/kept-columns.ts';
import { undoLossRecords } from '../streams/loss-records.ts';
import { resultsByTags } from '../streams/tag-readers.ts';
import { mayConcern, withPart } from './shared-changes.ts';
import {
  findUndoable,
  lastChangeOfUser,
  newUndoable,
  removalRecords,
  toAllVgroups,
  trimChange,
  undoRefusal,
} from './undoables.ts';
import { noteUnlisted, unlistedAfter } from './unlisted.ts';

/** Like all handlers of the feed, these may read uncommitted state. */
export function undoService(context: Context): Service<typeof undoCalls> {
  return {
    async beginUndoable(request) {
      const { name: db, undoables } = dbByName(context, request.db);
      const reason = undoRefusal(context, request.vgIds);
      if (reason !== undefined) return { kind: 'refused', reason };
      const earlier = undoables.get(request.joins ?? 0);
      // If that change was purged or undone meanwhile, the rest of its statement becomes a new one.
      const undoable =
        earlier === undefined ? newUndoable(context, request) : withPart(earlier, request);
      await commit(context, [{ kind: 'putUndoable', db, undoable }]);
      return { kind: 'listed', id: undoable.id };
    },

    async endUndoable({ db: name, id, rows }) {
      const db = dbByName(context, name);
      const listed = db.undoables.get(id);
      if (listed === undefined) {
        // The change was purged while it ran. The vnodes have saved the rows of its later steps, so
        // trim those too.
        await commit(context, toAllVgroups(db, [trimChange(context, db.undoables.values())]));
        return false;
      }
      if (listed.effect.kind !== 'rows' || listed.effect.rows === rows) return true;
      const effect = { ...listed.effect, rows, isInEachVgroup: false };
      await commit(context, [{ kind: 'putUndoable', db: name, undoable: { ...listed, effect } }]);
      return true;
    },

    async findUndoable({ id }) {
      const { db, undoable } = findUndoable(context, id);
      const droppedColumns = [...db.undoables.values()].flatMap((other) => {
        const column = mayConcern(undoable, other.schemaUid) ? droppedColumnOf(other) : undefined;
        return column === undefined ? [] : { id: other.id, name: column.name };
      });
      const later = [...db.undoables.values()].filter((other) => mayOverwrite(other, undoable));
      const unlisted = unlistedAfter(context, undoable);
      return {
        db: db.name,
        undoable,
        droppedColumns,
        ...(later.length > 0 && { laterIds: later.map((one) => one.id) }),
        ...(unlisted && { unlisted }),
      };
    },

    lastUndoable: async ({ user }) => lastChangeOfUser(context, user)?.id,
    noteUnlisted: (request) => noteUnlisted(context, request),
    saveRemainders: (request) => saveRemainders(context, request),

    async reportUndo({ db, id }) {
      const undoable = dbByName(context, db).undoables.get(id);
      // It was purged while the undo ran, so some rows may not have come back.
      if (undoable === undefined) return [];
      const { schemaUid, effect } = undoable;
      if (effect.kind === 'tags') return resultsByTags(stateOf(context), schemaUid, effect.tagIds);
      const records = undoLossRecords(context, undoable);
      if (records.length > 0) await commit(context, records);
      return [];
    },

    async forgetUndoable({ db: name, id }) {
      const db = dbByName(context, name);
      const undoable = db.undoables.get(id);
      if (undoable !== undefined) await commit(context, removalRecords(context, db, [undoable]));
    },

    async tableNames({ db, tables }) {
      const names = currentNames(dbByName(context, db), tables);
      return tables.map(({ uid }) => names.get(uid));
    },
  };
}

function mayOverwrite(later: Undoable, { id, table, schemaUid, isShared }: Undoable): boolean {
  if (later.id <= id || later.effect.kind !== 'rows') return false;
  if (isShared === true || later.isShared === true) return true;
  if (later.schemaUid !== schemaUid) return false;
  return later.table.uid === table.uid || [later.table.uid, table.uid].includes(schemaUid);
}

async function saveRemainders(
  context: Context,
  { db, id, remainders, returnedTables }: RequestOf<typeof undoCalls.saveRemainders>,
): Promise<void> {
  const listed = dbByName(context, db).undoables.get(id);
  if (listed === undefined) return;
  const returned = new Set(returnedTables);
  const effect =
    listed.effect.kind === 'tags'
      ? { ...listed.effect, tables: listed.effect.tables.filter(({ uid }) => !returned.has(uid)) }
      : listed.effect;
  const byVgroup = new Map(
    [...(listed.remainders ?? []), ...remainders].map((one) => [one.vgId, one]),
  );
  const undoable = { ...listed, effect, remainders: [...byVgroup.values()] };
  await commit(context, [{ kind: 'putUndoable', db, undoable }]);
}
