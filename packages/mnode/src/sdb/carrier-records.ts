/**
 * What it means to open and to close a carrier, which is a dropped database that is open while its
 * vnodes move (dropped/carriers.ts). Every mnode derives these records from its own copy of the
 * dropped database, so the WAL needs no list of its tables. Pure.
 */
import { assert } from '@tdnode/common';
import type { Dropped, RecordOf, SdbRecord } from '@tdnode/contracts';
import { encodeBatch } from './batch.ts';
import { databaseRecords } from './definitions.ts';
import { recordsOf, vgIdsWithRows } from './dropped.ts';
import type { SdbState } from './state.ts';

/** The start of the name of every carrier. */
export const CARRIER = 'a dropped database that is open while its vnodes move to other dnodes, ';

/** The records that stay in the dropped object: a carrier has no grants, readers or stored statements. */
const LEFT_OUT: ReadonlySet<SdbRecord['kind']> = new Set([
  'setGrants',
  'putStream',
  'setRollup',
  'setStreamDialect',
  'setStreamOptions',
  'setStreamSource',
  'putResultOwners',
  'putRemoval',
  'putTopic',
  'putOffsets',
  'putAlert',
  'putTransfer',
  'putView',
]);

/** The record that opens or closes a carrier. */
export type CarrierRecord = RecordOf<'openCarrier' | 'closeCarrier'>;

/**
 * The name under which a dropped database is opened to be moved. It is too long for any statement to
 * use.
 */
export function carrierName({ id }: Dropped): string {
  return CARRIER + id;
}

/** Returns the ordinary records that have the effect of `record`. */
export function expandCarrierRecord(state: SdbState, record: CarrierRecord): SdbRecord[] {
  const entry = state.dropped.get(record.id);
  assert(entry !== undefined, `record ${record.kind} must name a dropped database: ${record.id}`);
  return record.kind === 'openCarrier'
    ? openingRecords(state, entry)
    : closingRecords(state, entry);
}

function openingRecords({ dnodes }: SdbState, entry: Dropped): SdbRecord[] {
  const staying = [...dnodes.values()].filter(({ isDropping }) => !isDropping).length;
  return recordsOf(entry, carrierName(entry))
    .filter(({ kind }) => !LEFT_OUT.has(kind))
    .map((record) => {
      if (record.kind !== 'putDb') return record;
      const replica = Math.min(record.options.replica, staying);
      return { ...record, options: { ...record.options, replica, quorum: 1 } };
    });
}

function closingRecords({ dbs }: SdbState, entry: Dropped): SdbRecord[] {
  const carrier = dbs.get(carrierName(entry));
  assert(carrier !== undefined, `the carrier of ${entry.name} must be open`);
  const before = recordsOf(entry, entry.name);
  const records = encodeBatch([
    ...before.filter(({ kind }) => kind === 'putDb'),
    ...databaseRecords(carrier).filter(({ kind }) => kind !== 'putDb'),
    ...before.filter(({ kind }) => LEFT_OUT.has(kind)),
  ]);
  const vgIds = vgIdsWithRows(carrier);
  return [
    { kind: 'putDropped', db: '', dropped: { ...entry, vgIds, records } },
    { kind: 'dropDb', name: carrier.name, vgIds },
  ];
}
