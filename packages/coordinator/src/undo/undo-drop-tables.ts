import { retryAfterSplit } from '@tdnode/client';
import { SHORT_STATEMENT_ITERATIONS, withWarnings, yieldToEventLoop } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import type { SqlResult } from '../sql-service.ts';
import { afterProgress } from '../statements/partial-failure.ts';
import { TableReader } from '../tables/table-reader.ts';
import { RestoredSeries } from './divided-series.ts';
import { HASHED_NAME, findSuccessors, type Predecessor } from './merge/find-successors.ts';
import { mergeSuccessors } from './merge/merge-successors.ts';
import { undoFailed, type UndoRun } from './undo-run.ts';

/**
 * The pause after a step that has brought no table back, as while other tables of the vgroup are
 * sealed.
 */
const RETRY_MS = 250;
/**
 * The undo fails after this many such steps in a row. They outlast an abandoned seal, which expires
 * after a few seconds.
 */
const MAX_IDLE_STEPS = 60;

/** A table that is back, and its name. */
interface Returned {
  readonly uid: number;
  readonly newName: string;
}

/** Undoes `drop tables`, in steps. The last of them removes the change. Throws TaosError. */
export async function undoDropTables(run: UndoRun): Promise<SqlResult> {
  const { counts } = run;
  try {
    const warnings = await new TablesUndo(run).runSteps();
    return withWarnings({ kind: 'affected', rows: counts.restored } as const, warnings);
  } catch (error) {
    throw afterProgress(error, `${counts.restored} tables were brought back before the error`);
  }
}

class TablesUndo {
  readonly #run: UndoRun;
  readonly #series = new RestoredSeries();
  /** The tables that kept their names, and have yet to be added to `#series`. */
  #named: string[] = [];
  #renamed = 0;
  #renameExample = '';
  /** The new names of the tables that could not be merged without a loss of summaries. */
  readonly #apart: string[] = [];
  /** The names of the tables that have lent rows to a successor, and returned without it. */
  readonly #lenders: string[] = [];

  constructor(run: UndoRun) {
    this.#run = run;
  }

  /** Returns the warnings. */
  async runSteps(): Promise<string[]> {
    const { database, change, environment } = this.#run;
    const { mnode, featureLevel } = environment.select;
    for (;;) {
      if (featureLevel() >= Level.exactMerges) await this.#returnWithSuccessors();
      environment.account.throwIfAborted();
      const { restored, lost } = await mnode.feed.undropChildTables({
        db: database.name,
        id: change.id,
      });
      if (restored.length === 0)
        return [
          ...lossWarnings(lost),
          ...apartWarnings(this.#apart),
          ...lenderWarnings(this.#lenders),
          ...renameWarnings(this.#renamed, this.#renameExample),
          ...(await this.#series.findDivided(this.#run)),
        ];
      for (const { name, newName } of restored) this.#count(name, newName);
      await this.#endStep();
    }
  }

  /** Brings back all tables that can return. */
  async #returnWithSuccessors(): Promise<void> {
    const { counts, environment } = this.#run;
    const { clock } = environment.select;
    for (let idleSteps = 0; idleSteps < MAX_IDLE_STEPS;) {
      const before = counts.restored;
      if (!(await retryAfterSplit(clock, () => this.#step()))) return;
      await this.#endStep();
      idleSteps = counts.restored > before ? 0 : idleSteps + 1;
      if (idleSteps > 0) await clock.sleep(RETRY_MS);
    }
    throw undoFailed('the tables that have replaced the dropped ones keep changing; run it again');
  }

  /** Works on the next tables of one supertable. Returns false if there are none. */
  async #step(): Promise<boolean> {
    const { database, change, environment } = this.#run;
    const { feed } = environment.select.mnode;
    environment.account.throwIfAborted();
    const key = { db: database.name, id: change.id };
    const listed = await feed.tablesToUndrop(key);
    if (listed.length === 0) return false;
    const own = listed.filter(({ supertable }) => supertable === listed[0]!.supertable);
    const names = new Map(own.map(({ uid, name }) => [uid, name]));
    const predecessors = await findSuccessors(this.#run, own);
    const single = predecessors.filter(({ successor }) => successor === undefined);
    for (const { uid, newName } of await this.#undrop(single)) {
      this.#count(names.get(uid)!, newName);
      if (change.merge?.ranges.some((range) => range.uid === uid && range.hasLent) === true)
        this.#lenders.push(newName);
    }
    const couples = predecessors.flatMap(({ table, successor }) =>
      successor === undefined ? [] : { predecessor: table, successor },
    );
    const apart = new Set<number>();
    for await (const outcome of mergeSuccessors(this.#run, couples)) {
      if (outcome.kind === 'apart') apart.add(outcome.uid);
      else this.#count(names.get(outcome.uid)!, outcome.newName);
    }
    const unmerged = await this.#undrop(predecessors.filter(({ table }) => apart.has(table.uid)));
    this.#run.counts.restored += unmerged.length;
    this.#apart.push(...unmerged.map(({ newName }) => newName));
    return true;
  }

  /** Brings tables back as they are. One whose name has changed hands stays dropped. */
  async #undrop(predecessors: readonly Predecessor[]): Promise<readonly Returned[]> {
    if (predecessors.length === 0) return [];
    const { database, change, environment } = this.#run;
    const tables = predecessors.map(({ table, holderUid }) => ({ uid: table.uid, holderUid }));
    return environment.select.mnode.feed.undropTables({ db: database.name, id: change.id, tables });
  }

  #count(name: string, newName: string): void {
    this.#run.counts.restored++;
    if (name !== newName) {
      this.#renamed++;
      this.#renameExample ||= `${newName} for ${name}`;
    }
    // A table with a hashed name needs no check for a divided series: a new table with its tags
    // would have taken the same name.
    else if (!HASHED_NAME.test(name)) this.#named.push(name);
  }

  async #endStep(): Promise<void> {
    const { database, counts, environment } = this.#run;
    environment.query.progress = `${counts.restored} tables`;
    const reader = new TableReader(database.name, environment.select, environment.account);
    for await (const group of reader.groups(this.#named)) {
      const tags = await reader.tags(group);
      for (const table of group.tables) this.#series.add(table, tags.get(table.name) ?? []);
    }
    this.#named = [];
    await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
  }
}

function apartWarnings(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return [
    `${names.length} tables, such as ${names[0]}, are back beside the tables that replaced them, because only their rollups still have some of their rows; keep both tables of each series`,
  ];
}

function lenderWarnings(names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return [
    `${names.length} tables, such as ${names[0]}, are back without their later rows: an interrupted undo had moved those to the tables that replaced them, which have been dropped or changed since`,
  ];
}

function lossWarnings(tables: number): string[] {
  if (tables === 0) return [];
  return [`${tables} tables did not return, because they were purged, or their vgroups dropped`];
}

function renameWarnings(tables: number, example: string): string[] {
  if (tables === 0) return [];
  return [
    `${tables} tables have new names, because theirs were taken meanwhile, such as ${example}; to join two tables of one series, copy the rows of one with insert … select, and drop it`,
  ];
}
