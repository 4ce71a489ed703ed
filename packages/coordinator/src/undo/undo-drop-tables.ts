import { SHORT_STATEMENT_ITERATIONS, withWarnings, yieldToEventLoop } from '@tdnode/common';
import type { SqlResult } from '../sql-service.ts';
import { afterProgress } from '../statements/partial-failure.ts';
import type { UndoEnvironment } from './undo-run.ts';

/** Undoes `drop tables`, in the mnode's steps. The last of them removes the change. Throws TaosError. */
export async function undoDropTables(
  change: { readonly db: string; readonly id: number },
  { select, account, query }: UndoEnvironment,
): Promise<SqlResult> {
  let restored = 0;
  let renamed = 0;
  let lost = 0;
  let example: { readonly name: string; readonly newName: string } | undefined;
  try {
    for (;;) {
      account.throwIfAborted();
      const step = await select.mnode.feed.undropChildTables(change);
      lost = step.lost;
      if (step.restored === 0) break;
      restored += step.restored;
      renamed += step.renamed.length;
      example ??= step.renamed[0];
      query.progress = `${restored} tables`;
      await yieldToEventLoop(SHORT_STATEMENT_ITERATIONS);
    }
  } catch (error) {
    throw afterProgress(error, `${restored} tables were brought back before the error`);
  }
  const warnings: string[] = [];
  if (example !== undefined)
    warnings.push(
      `${renamed} tables have new names, because theirs were taken meanwhile, such as ${example.newName} for ${example.name}; to join two tables of one series, copy the rows of one with insert … select, and drop it`,
    );
  if (lost > 0)
    warnings.push(
      `${lost} tables did not return, because they were purged, or their vgroups dropped`,
    );
  return withWarnings({ kind: 'affected', rows: restored } as const, warnings);
}
