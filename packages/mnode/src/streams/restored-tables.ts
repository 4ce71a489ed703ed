import { timeArithmetic } from '@tdnode/common';
import { NEW_STREAM_SOURCE, type SdbRecord } from '@tdnode/contracts';
import { stateOf, type Context } from '../context.ts';

/**
 * The records that tell continuous queries of the tables of `restore vgroup`. A source table is no
 * longer lost. A result table may lack any of its later writes, so its query computes all windows
 * again. A rollup learns that from the feed, since its states lie beside their rows.
 */
export function restoredTableRecords(
  context: Context,
  tables: readonly { readonly uid: number; readonly schema: { readonly uid: number } }[],
): SdbRecord[] {
  const uids = new Set(tables.map(({ uid }) => uid));
  const schemaUids = new Set(tables.map(({ schema }) => schema.uid));
  const records: SdbRecord[] = [];
  for (const db of stateOf(context).dbs.values()) {
    const times = timeArithmetic(db.options.precision);
    for (const {
      uid,
      rollup,
      options,
      created,
      source = NEW_STREAM_SOURCE,
    } of db.streams.values()) {
      const losses = source.losses.filter(({ dropId }) => !uids.has(dropId));
      const lacksResults = rollup === undefined && schemaUids.has(uid);
      if (!lacksResults && losses.length === source.losses.length) continue;
      const all = {
        id: context.sdb.version + 1,
        from: times.fromMs(options?.fillsHistory === false ? Math.floor(created) : 0),
        to: times.fromMs(Math.ceil(context.clock.now())),
      };
      const recalculations = lacksResults ? [...source.recalculations, all] : source.recalculations;
      records.push({
        kind: 'setStreamSource',
        db: db.name,
        uid,
        source: { ...source, losses, recalculations },
      });
    }
  }
  return records;
}
