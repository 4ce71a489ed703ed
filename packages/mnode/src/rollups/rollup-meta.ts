import { offsetsOf, keepDaysOf, type RollupMeta } from '@tdnode/contracts';
import { ownKeepOf, type DbState } from '../sdb/db-state.ts';
import { rollupsOf } from '../sdb/rollups.ts';
import { SOURCE_TAG } from './states.ts';

/** What a select needs to know of a database's rollups. */
export function rollupMetas(db: DbState): RollupMeta[] {
  return rollupsOf(db).map(({ name, stream, definition, table, source, keepDays }) => {
    const reader = db.feed.streams.get(table.uid);
    const states = definition.states.map((state, at) => {
      const { colId, type } = table.schema.columns[at + 1]!;
      return { name: state.name, sourceColId: state.sourceColId, colId, type };
    });
    return {
      name,
      uid: table.uid,
      table: table.name,
      sourceUid: source.uid,
      sourceTagId: SOURCE_TAG.colId,
      interval: definition.interval,
      timezone: stream.timezone,
      dialect: stream.dialect ?? 2,
      keepDays,
      sourceKeepDays: keepDaysOf(db.options, ownKeepOf(source)),
      ...(definition.sourceFrom !== undefined && { sourceFrom: definition.sourceFrom }),
      states,
      ...(reader !== undefined && {
        progress: { offsets: offsetsOf(reader.positions), completeBefore: reader.completeBefore },
      }),
    };
  });
}
