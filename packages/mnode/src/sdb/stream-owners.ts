/**
 * A continuous query runs only while its owner exists and has the rights that it needs. These
 * records give a query another owner.
 */
import { ROOT_USER, mayAccess } from '@tdnode/common';
import { NO_STREAM_OWNER, type SdbRecord, type UserState } from '@tdnode/contracts';
import { streamRecords } from './definitions.ts';
import type { SdbState } from './state.ts';
import { accessesOfStored, storedStatements, type StoredEntry } from './stored-statements.ts';

/**
 * For a user that is being dropped: root takes over the queries that the user may run. The others
 * get no owner, so that they stay stopped even if a new user has the same name.
 */
export function handOverStreams(state: SdbState, user: UserState): SdbRecord[] {
  return changeOwners(state, (stream) => {
    if (stream.user !== user.name) return stream.user;
    const accesses = accessesOfStored(stream);
    return accesses.every((access) => mayAccess(user, access)) ? ROOT_USER : NO_STREAM_OWNER;
  });
}

/** Returns the records for the queries to which `ownerOf` gives another owner. */
export function changeOwners(
  state: SdbState,
  ownerOf: (stream: StoredEntry) => string,
): SdbRecord[] {
  return storedStatements(state).flatMap((entry) => {
    const { kind, db, uid } = entry;
    const user = kind === 'stream' ? ownerOf(entry) : entry.user;
    if (user === entry.user) return [];
    return streamRecords(db, { ...state.dbs.get(db)!.streams.get(uid)!, user });
  });
}
