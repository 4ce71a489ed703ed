/** `repair pipe … with deletes`: the only comparison that deletes, because the user has asked for it. */
import { takeBatch } from '@tdnode/query';
import { inGroups } from '@tdnode/coordinator';
import { timesOf } from '../local/digest.ts';
import type { Layout } from '../protocol/calls.ts';
import type { Difference } from '../sender/differences.ts';
import { blockOf } from '../sender/pages.ts';
import {
  extraTablesOf,
  isLeftOver,
  lackedBySource,
  listTarget,
  readTarget,
  timesOnly,
} from '../sender/target-tables.ts';
import type { RunState } from './run-state.ts';
import { sendRemoval } from './send-removal.ts';
import { sendRows } from './send-rows.ts';

/** Erases the target's rows at the times that the source's spans lack. */
export async function eraseExtraRows(
  state: RunState,
  whole: Layout,
  differences: readonly Difference[],
): Promise<void> {
  const layout = timesOnly(whole);
  for (const { span, extra } of differences) {
    if (extra === 0) continue;
    const own = new Set(timesOf(span.batch));
    for await (const { batch } of readTarget(state.pipe, layout, [span])) {
      const times = timesOf(batch);
      const rows = Uint32Array.from(times.keys()).filter((row) => !own.has(times[row]!));
      const spans = [{ ...span, batch: takeBatch(batch, rows) }];
      await sendRows(state, [blockOf({ layout, spans }, 'erase')], 'comparison');
      await state.checkpoint();
    }
  }
}

/** Drops the tables that a check reports as extra, but not those that the target has created for itself. */
export async function dropExtraTables(state: RunState): Promise<void> {
  const { pipe } = state;
  for await (const listed of listTarget(pipe)) {
    const extra = (await extraTablesOf(pipe, listed)).filter((table) => isLeftOver(pipe, table));
    if (extra.length === 0) continue;
    const described = await pipe.target.describe({ layout: listed.layout, tables: [] });
    if (described === undefined) continue; // dropped meanwhile
    const { layout } = described;
    const isWhole = layout.isSupertable && (await lackedBySource(pipe, [layout])).length > 0;
    for (const tables of inGroups(extra)) {
      await sendRemoval(state, layout, tables, { kind: isWhole ? 'supertable' : 'tables' });
      await state.checkpoint();
    }
  }
}
