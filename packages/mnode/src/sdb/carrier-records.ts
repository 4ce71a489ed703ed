/**
 * What it means to open and to close a carrier, which is a dropped database that is open while its
 * vnodes move (dropped/carriers.ts). Every mnode derives these records from its own copy of the
 * dropped database, so the WAL needs no list of its tables. Pure.
 */
import { assert } from '@tdnode/common';
import type { Dropped, RecordOf, SdbRecord } from '@tdnode/contracts';
import { encodeBatch } from './batch.ts';
import type { DbState } from './db-state.ts';
import { databaseDefinitions, fillRecord } from './definitions.ts';
import { adoptContents, contentsOf, emptyContents } from './directory.ts';
import { recordsOf, vgIdsWithRows, type Apply } from './dropped.ts';
import { recordsFrom, type RecordSource } from './frozen-records.ts';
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

/** Applies the record. The contents move between the dropped database and its carrier. */
export function applyCarrierRecord(state: SdbState, record: CarrierRecord, apply: Apply): void {
  const entry = entryOf(state, record);
  const kept = state.droppedContents;
  if (record.kind === 'openCarrier') {
    for (const one of openingRecords(state, entry)) apply(state, one);
    adoptContents(carrierOf(state, entry), kept.get(entry.id)!);
    kept.set(entry.id, emptyContents());
    return;
  }
  const carrier = carrierOf(state, entry);
  const definitions = [...databaseDefinitions(carrier), fillRecord(carrier.name, carrier)];
  for (const one of closingRecords(entry, carrier, definitions)) apply(state, one);
  kept.set(entry.id, contentsOf(carrier));
}

function entryOf({ dropped }: SdbState, { kind, id }: CarrierRecord): Dropped {
  const entry = dropped.get(id);
  assert(entry !== undefined, `record ${kind} must name a dropped database: ${id}`);
  return entry;
}

function carrierOf({ dbs }: SdbState, entry: Dropped): DbState {
  const carrier = dbs.get(carrierName(entry));
  assert(carrier !== undefined, `the carrier of ${entry.name} must be open`);
  return carrier;
}

/** Returns the records that create a carrier, without its contents. */
export function openingRecords({ dnodes }: SdbState, entry: Dropped): SdbRecord[] {
  const staying = [...dnodes.values()].filter(({ isDropping }) => !isDropping).length;
  return recordsOf(entry, carrierName(entry))
    .filter(({ kind }) => !LEFT_OUT.has(kind))
    .map((record) => {
      if (record.kind !== 'putDb') return record;
      const replica = Math.min(record.options.replica, staying);
      return { ...record, options: { ...record.options, replica, quorum: 1 } };
    });
}

function closingRecords(
  entry: Dropped,
  carrier: DbState,
  contents: readonly RecordSource[],
): SdbRecord[] {
  const before = recordsOf(entry, entry.name);
  const records = encodeBatch([
    ...before.filter(({ kind }) => kind === 'putDb'),
    ...recordsFrom(contents).filter(({ kind }) => kind !== 'putDb'),
    ...before.filter(({ kind }) => LEFT_OUT.has(kind)),
  ]);
  const vgIds = vgIdsWithRows(carrier);
  return [
    { kind: 'putDropped', db: '', dropped: { ...entry, vgIds, records } },
    { kind: 'dropDb', name: carrier.name, vgIds },
  ];
}
