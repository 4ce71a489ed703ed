/** The tables that a simulated mnode creates and drops, so that its checkpoints have pages. */
import { BUILD_LEVEL, type SdbRecord } from '@tdnode/contracts';
import { defaultMnodeConfig, putTablesRecords, type SdbState } from '@tdnode/mnode';
import type { Operation } from './history.ts';

/** The values move from one database to the next, so a checkpoint finds some pages unchanged. */
const DATABASES = 4;
const VALUES_PER_TURN = 50;
/** The uids below this are those of the databases' own schemas and first tables. */
const FIRST_UID = 100;

/** The records that create the table of an operation's value, or drop that of the value that it removes. */
export function tableRecordsFor({ dbs }: SdbState, { value, removes }: Operation): SdbRecord[] {
  const own = removes > 0 ? removes : value;
  const number = Math.floor(own / VALUES_PER_TURN) % DATABASES;
  const db = `d${number}`;
  const name = `t${own}`;
  const uid = FIRST_UID + own;
  const exists = (dbs.get(db)?.tables.findText(name) ?? -1) >= 0;
  if (removes > 0) return exists ? [{ kind: 'softDrop', db, id: uid, name, droppedAt: 1 }] : [];
  if (exists || dbs.get(db)?.dropped.has(uid) === true) return [];
  return [
    ...(dbs.has(db) ? [] : databaseRecords(db, number)),
    ...childRecords(db, number, name, uid),
  ];
}

function databaseRecords(db: string, number: number): SdbRecord[] {
  const schema = { version: 1, columns: [], tags: [] };
  const ids = { uid: supertableUidOf(number), nextColId: 1, nextTagId: 1 };
  return [
    { kind: 'setFeatureLevel', level: BUILD_LEVEL },
    { kind: 'putDb', name: db, created: 1, options: defaultMnodeConfig.dbDefaults },
    { kind: 'addVgroup', db, vgId: 2 + number, replicas: [1] },
    { kind: 'putSchema', db, name: 's', isStable: true, created: 1, schema, ...ids },
    // It is never dropped, because the drop of a vgroup's last table would close that.
    ...childRecords(db, number, 'first', ids.uid + 1),
  ];
}

function childRecords(db: string, number: number, name: string, uid: number): SdbRecord[] {
  const schemaUid = supertableUidOf(number);
  return putTablesRecords(db, [
    { name: Buffer.from(name), uid, vgId: 2 + number, schemaUid, created: 1 },
  ]);
}

function supertableUidOf(number: number): number {
  return 1 + 2 * number;
}
