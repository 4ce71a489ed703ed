/**
 * Moves dropped databases off a dnode that is being dropped. Such a database is opened as a carrier:
 * under a name that no statement can use, and without its grants, readers and stored statements. The balancer
 * moves its vnodes like any others. Then it is closed, and its entry gets the new placement. No undrop
 * or purge may run meanwhile.
 */
import type { Dropped, SdbRecord } from '@tdnode/contracts';
import { holdersOf } from '../cluster/view.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { encodeBatch } from '../sdb/batch.ts';
import { databaseRecords } from '../sdb/definitions.ts';
import { recordsOf } from '../sdb/dropped.ts';
import { scratchDatabase } from '../sdb/scratch.ts';
import { carrierName } from '../sdb/stranded.ts';
import { withReopened } from './reopen.ts';

/** The records that stay in the entry while its carrier is open. */
const LEFT_OUT: ReadonlySet<SdbRecord['kind']> = new Set([
  'setGrants',
  'putStream',
  'setStreamDialect',
  'setStreamOptions',
  'setStreamSource',
  'putRemoval',
  'putTopic',
  'putOffsets',
  'putAlert',
  'putTransfer',
  'putView',
]);

/** Opens a dropped database. Throws if too few of its copies can be opened. */
export async function openCarrier(context: Context, entry: Dropped): Promise<void> {
  const staying = [...stateOf(context).dnodes.values()].filter(
    ({ isDropping }) => !isDropping,
  ).length;
  const records = recordsOf(entry, carrierName(entry))
    .filter(({ kind }) => !LEFT_OUT.has(kind))
    .map((record) => {
      if (record.kind !== 'putDb') return record;
      const replica = Math.min(record.options.replica, staying);
      return { ...record, options: { ...record.options, replica, quorum: 1 } };
    });
  const db = scratchDatabase(records.filter(({ kind }) => kind !== 'putTables'));
  await withReopened(context, { db, vgroups: db.vgroups }, () => commit(context, records));
  context.cluster.wake();
}

/** Whether a dropped database is open, and has nothing left to move. */
export function hasArrived(context: Context, entry: Dropped): boolean {
  const { dbs, dnodes } = stateOf(context);
  const vgroups = dbs.get(carrierName(entry))?.vgroups;
  const stays = (id: number): boolean => dnodes.get(id)?.isDropping !== true;
  return (
    vgroups?.every(({ move, replicas }) => move === undefined && replicas.every(stays)) ?? false
  );
}

/** Closes a dropped database's carrier, if it has one. */
export async function closeCarrier(context: Context, entry: Dropped): Promise<void> {
  const carrier = stateOf(context).dbs.get(carrierName(entry));
  if (carrier === undefined) return;
  const before = recordsOf(entry, entry.name);
  const records = encodeBatch([
    ...before.filter(({ kind }) => kind === 'putDb'),
    ...databaseRecords(carrier).filter(({ kind }) => kind !== 'putDb'),
    ...before.filter(({ kind }) => LEFT_OUT.has(kind)),
  ]);
  const { name, vgroups } = carrier;
  await commit(
    context,
    [
      { kind: 'putDropped', db: '', dropped: { ...entry, records } },
      { kind: 'dropDb', name, vgIds: vgroups.map(({ vgId }) => vgId) },
    ],
    vgroups.map((vgroup) => ({ kind: 'drop', vgId: vgroup.vgId, dnodeIds: holdersOf(vgroup) })),
  );
}
