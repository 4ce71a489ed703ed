/**
 * Moves dropped databases off a dnode that is being dropped. Such a database is opened as a carrier:
 * under a name that no statement can use, and without its grants, readers and stored statements. The balancer
 * moves its vnodes like any others. Then it is closed, and its entry gets the new placement. No undrop
 * or purge may run meanwhile.
 */
import { Level, type Dropped, type SdbRecord } from '@tdnode/contracts';
import { holdersOf } from '../cluster/view.ts';
import { commit, stateOf, type Context } from '../context.ts';
import type { VgroupCommand } from '../delivery/vnode-commands.ts';
import { MAX_LOGGED_BYTES } from '../sdb/batch.ts';
import {
  carrierName,
  expandCarrierRecord,
  openingRecords,
  type CarrierRecord,
} from '../sdb/carrier-records.ts';
import type { DbState } from '../sdb/db-state.ts';
import { tooLarge } from '../sdb/refusals.ts';
import { addDroppedRollups, scratchDatabase } from '../sdb/scratch.ts';
import { levelInForce } from '../sdb/state.ts';
import { withReopened } from './reopen.ts';

/** What a table takes in a record at least, without its name. */
const LEAST_ROW_BYTES = 10;

/** Opens a dropped database. Throws if too few of its copies can be opened. */
export async function openCarrier(context: Context, entry: Dropped): Promise<void> {
  const opening = { kind: 'openCarrier', id: entry.id } as const;
  const records = loggedForm(context, entry, opening);
  const db = scratchDatabase(openingRecords(stateOf(context), entry));
  addDroppedRollups(db, stateOf(context), entry);
  await withReopened(context, { db, vgroups: db.vgroups }, () => commit(context, records));
  context.cluster.wake();
}

/** Whether a dropped database is open, and has nothing left to move. */
export function hasArrived(context: Context, entry: Dropped): boolean {
  const { dnodes } = stateOf(context);
  const vgroups = carrierOf(context, entry)?.vgroups;
  const stays = (id: number): boolean => dnodes.get(id)?.isDropping !== true;
  return (
    vgroups?.every(({ move, replicas }) => move === undefined && replicas.every(stays)) ?? false
  );
}

/** Returns a dropped database's carrier, if that is open. */
export function carrierOf(context: Context, entry: Dropped): DbState | undefined {
  return stateOf(context).dbs.get(carrierName(entry));
}

/** Closes a dropped database's carrier, if it has one. */
export async function closeCarrier(context: Context, entry: Dropped): Promise<void> {
  const carrier = carrierOf(context, entry);
  if (carrier === undefined) return;
  const records = loggedForm(context, entry, { kind: 'closeCarrier', id: entry.id });
  await commit(context, records, closingCommands(carrier));
}

/** The commands that close the vnodes of a carrier. */
export function closingCommands({ vgroups }: DbState): VgroupCommand[] {
  return vgroups.map((vgroup) => ({
    kind: 'drop',
    vgId: vgroup.vgId,
    dnodeIds: holdersOf(vgroup),
  }));
}

/** Below `Level.carrierRecords`, the WAL must have the whole database. Throws if that is too large. */
function loggedForm(context: Context, entry: Dropped, record: CarrierRecord): SdbRecord[] {
  const state = stateOf(context);
  const level = levelInForce(state);
  if (level >= Level.carrierRecords) return [record];
  // Refuse early. The sdb would refuse the batch too, but only after it has been built, and this is
  // retried every second.
  const { pages } = state.droppedContents.get(entry.id)!.tables.freeze();
  const leastBytes = pages.reduce(
    (sum, { rows, usedBytes }) => sum + usedBytes + rows * LEAST_ROW_BYTES,
    entry.records.length,
  );
  if (leastBytes > MAX_LOGGED_BYTES) throw tooLarge(leastBytes, level);
  return expandCarrierRecord(state, record);
}
