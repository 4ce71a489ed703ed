/**
 * *Staged* tables are in a `TableIndex`, but not yet visible in the catalog. Indexing a million
 * names in one step would take most of an election timeout, so every mnode indexes them record by
 * record. The record that publishes the tables then only changes their `Owner`.
 *
 * No checkpoint has staged tables: the WAL's marker of a checkpoint makes every mnode discard them.
 * That cleans up after a failed statement. The leader delays checkpoints while a statement is still
 * staging tables.
 */
import { assert } from '@tdnode/common';
import type { RecordOf } from '@tdnode/contracts';
import { TableIndex } from '../pages/table-index.ts';
import type { DbState } from './db-state.ts';
import { countListed } from './directory.ts';
import { visitTableRows } from './table-rows.ts';

/** A stage is the `Owner` of its tables. */
export interface Stage {
  /** The index of the database or, while that does not exist, one that it can take over. */
  readonly tables: TableIndex;
}

/** The stages of restores by their ids, and those of undrops by the negated uids of their supertables. */
export type Stages = Map<number, Stage>;

/** Applies `stageTables`. */
export function stageTables(
  stages: Stages,
  db: DbState | undefined,
  record: RecordOf<'stageTables'>,
): void {
  const stage = stages.getOrInsertComputed(record.stage, () => ({
    tables: db?.tables ?? new TableIndex(),
  }));
  visitTableRows(record.rows, (table) => stage.tables.add(table.name, table, stage));
}

/** Applies `publishTables`. The schemas and vgroups of the tables must exist, and their names must be free. */
export function publishTables(stages: Stages, db: DbState, id: number): void {
  const stage = stages.get(id);
  assert(stage !== undefined, `the tables of stage ${id} must have been staged`);
  stages.delete(id);
  const list = stage.tables.list({}, stage);
  if (stage.tables !== db.tables) {
    assert(db.tables.isEmpty, 'a database that is newer than its stage must have no tables');
    db.tables = stage.tables;
  }
  db.tables.handOver(stage, 'catalog');
  countListed(db, list);
}

/** Gives up the tables of a stage, if there is one. */
export function discardStage(stages: Stages, id: number): void {
  const stage = stages.get(id);
  stage?.tables.handOver(stage, 'nobody');
  stages.delete(id);
}
