import { SHORT_STATEMENT_ITERATIONS, withWarnings, yieldToEventLoop } from '@tdnode/common';
import type { SqlResult } from '../sql-service.ts';
import { afterProgress } from '../statements/partial-failure.ts';
import { TableReader } from '../tables/table-reader.ts';
import { RestoredSeries } from './divided-series.ts';
import type { UndoRun } from './undo-run.ts';

/** A sender that went on would have taken such a name again, so these need no comparison of tags. */
const HASHED_NAME = /^t_[0-9a-f]{32}$/u;

/** Undoes `drop tables`, in the mnode's steps. The last of them removes the change. Throws TaosError. */
export async function undoDropTables(run: UndoRun): Promise<SqlResult> {
  const { counts } = run;
  try {
    const warnings = await runSteps(run);
    return withWarnings({ kind: 'affected', rows: counts.restored } as const, warnings);
  } catch (error) {
    throw afterProgress(error, `${counts.restored} tables were brought back before the error`);
  }
}

async function runSteps(run: UndoRun): Promise<string[]> {
  const { database, change, counts } = run;
  const { select, account, query } = run.environment;
  const series = new RestoredSeries();
  const reader = new TableReader(database.name, select, account);
  let renamed = 0;
  let example = '';
  for (;;) {
    account.throwIfAborted();
    const { restored, lost } = await select.mnode.feed.undropChildTables({
      db: database.name,
      id: change.id,
    });
    if (restored.length === 0)
      return [
        ...lossWarnings(lost),
        ...renameWarnings(renamed, example),
        ...(await series.findDivided(run)),
      ];
    counts.restored += restored.length;
    query.progress = `${counts.restored} tables`;
    for (const { name, newName } of restored) {
      if (name === newName) continue;
      renamed++;
      example ||= `${newName} for ${name}`;
    }
    const named = restored.filter(
      ({ name, newName }) => name === newName && !HASHED_NAME.test(name),
    );
    for await (const group of reader.groups(named.map(({ name }) => name))) {
      const tags = await reader.tags(group);
      for (const table of group.tables) series.add(table, tags.get(table.name) ?? []);
    }
    await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
  }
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
