/** What `update` and `delete` must know of the windows that only a rollup still has. */
import { formatTimestamp, invalidOperation, ticksOfStored, timeArithmetic } from '@tdnode/common';
import type { RollupMeta, TimeRange } from '@tdnode/contracts';
import {
  boundingRange,
  cutoffOf,
  finalBefore,
  rawRowsFrom,
  windowCutter,
  windowOfRollup,
  type HistoryFacts,
} from '@tdnode/query';
import { printExpression, printName, printTableName } from '@tdnode/sql';
import { warnOrRefuse } from '../history/missing-history.ts';
import { expiredRowsText } from '../history/missing-rows.ts';
import { readRemovals } from '../history/removals.ts';
import { hasStates, rollupsOfSchema } from '../history/stored-states.ts';
import { windowDelete, type WindowSpan } from '../history/window-delete.ts';
import { splitCondition } from './conditions.ts';
import type { Correction } from './correction.ts';

/** The rollups of a statement's table, and what they and the table have lost. */
interface History {
  readonly rollups: readonly RollupMeta[];
  readonly facts: HistoryFacts;
  readonly hasStates: (rollup: RollupMeta, starts: TimeRange) => Promise<boolean>;
}

/** Throws TaosError if the range of a delete begins or ends within a final window. */
export async function requireWholeWindows(
  { from, to }: TimeRange,
  deletion: Correction,
): Promise<void> {
  const history = from > to ? undefined : await readHistory(deletion);
  if (history === undefined) return;
  const { now, precision, removedBefore } = history.facts;
  const end = timeArithmetic(precision).add(Math.min(Math.max(to, 0), now), 1);
  const bounds = [from, end].filter((bound) => bound > 0 && bound <= now);
  const print = (time: number): string =>
    formatTimestamp(ticksOfStored(time), precision, deletion.session.zone);
  // The widest windows are checked first: a recursive rollup is listed after its base, and has
  // wider ones.
  for (const rollup of history.rollups.toReversed()) {
    const windows = windowCutter(windowOfRollup(rollup, precision));
    for (const bound of bounds) {
      const start = windows.first(bound);
      if (start === bound || start >= finalBefore(rollup, removedBefore)) continue;
      if (!(await history.hasStates(rollup, { from: start, to: start }))) continue;
      throw invalidOperation(
        'invalid time range',
        `nothing was deleted: the rows from '${print(start)}' to before '${print(windows.end(start))}' are left only as one window of rollup ${rollup.name}; delete all of that window or none of it`,
      );
    }
  }
}

/**
 * Warns if an `update`, or a `delete` by value, may concern rows that count only in a rollup's windows.
 * Throws TaosError instead if the client wants that.
 */
export async function reportUnreachedWindows(correction: Correction): Promise<void> {
  const history = await readHistory(correction);
  if (history === undefined) return;
  const { table, where, planEnvironment, session } = correction;
  const range = boundingRange(table, where, planEnvironment);
  if (range.from > range.to) return;
  const { rollups, facts } = history;
  for (const rollup of rollups) {
    const span = await unreachedSpan(range, rollup, history);
    if (span === undefined) continue;
    const { tables } = splitCondition(where, table);
    const remedy = windowDelete(span, rollups, facts, {
      table: printTableName(table),
      timeColumn: printName(table.schema.columns[0]!.name),
      tables: tables && printExpression(tables),
      zone: session.zone,
    });
    const warning = `rows of ${table.db}.${table.name} ${expiredRowsText(rollups, facts)} have expired, so this statement does not change the windows that rollup ${rollup.name} has of them. A window can only be removed as a whole, by its time range. This removes all that the condition may concern: ${remedy}`;
    correction.warnings.add(await warnOrRefuse(warning, session, correction.environment.mnode));
    return;
  }
}

/** The windows of a range that a correction cannot reach, if the rollup has stored any of them. */
async function unreachedSpan(
  range: TimeRange,
  rollup: RollupMeta,
  history: History,
): Promise<WindowSpan | undefined> {
  const { facts } = history;
  const windows = windowCutter(windowOfRollup(rollup, facts.precision));
  const keptFrom = cutoffOf(rollup.keepDays, facts);
  const first = windows.first(Math.max(range.from, keptFrom));
  const rowsFrom = rawRowsFrom(history.rollups, facts);
  // The statement does not see expired rows. Those that it sees may still lie in a final window.
  const limit = range.from < rowsFrom ? rowsFrom : finalBefore(rollup, facts.removedBefore);
  if (first >= limit) return undefined;
  const last = Math.min(range.to, timeArithmetic(facts.precision).add(limit, -1));
  if (first > last || !(await history.hasStates(rollup, { from: first, to: last })))
    return undefined;
  const from = range.from > keptFrom ? first : -Infinity;
  return { from, end: windows.end(windows.first(last)) };
}

/** Undefined if the table has no rollup. */
async function readHistory(correction: Correction): Promise<History | undefined> {
  const { table, planEnvironment, environment, account } = correction;
  const { databases, now, precision, vnodes, memoryBudgetBytes } = planEnvironment;
  const [database] = databases;
  const rollups =
    database === undefined ? [] : rollupsOfSchema(database, table.schemaUid ?? table.uid);
  if (rollups.length === 0) return undefined;
  const vgIds = table.kind === 'stable' ? planEnvironment.vgroups(table.db) : [table.vgId];
  const removedBefore = await readRemovals({ rollups, vgIds }, environment);
  const reader = { vnodes, memoryBudgetBytes, account };
  return {
    rollups,
    facts: { now, precision, removedBefore },
    hasStates: (rollup, starts) => hasStates({ table, vgIds, rollup, starts }, reader),
  };
}
