/**
 * A continuous query runs only while its owner exists and has the rights that it needs. These
 * records give a query another owner.
 */
import { ROOT_USER, assert, mayAccess } from '@tdnode/common';
import {
  NO_STREAM_OWNER,
  type SdbRecord,
  type StreamState,
  type UserState,
} from '@tdnode/contracts';
import { accessesOfStream, parseStatement } from '@tdnode/sql';
import { streamRecords } from './definitions.ts';
import type { SdbState } from './state.ts';

/**
 * For a user that is being dropped: root takes over the queries that the user may run. The others
 * get no owner, so that they stay stopped even if a new user has the same name.
 */
export function handOverStreams(state: SdbState, user: UserState): SdbRecord[] {
  return changeOwners(state, (stream, db) => {
    if (stream.user !== user.name) return stream.user;
    const select = parseStatement(stream.sql, { dialect: stream.dialect ?? 2 });
    assert(select.kind === 'select', 'a continuous query must be a SELECT');
    const accesses = accessesOfStream(select, db, stream.db === '' ? undefined : stream.db);
    return accesses.every((access) => mayAccess(user, access)) ? ROOT_USER : NO_STREAM_OWNER;
  });
}

/** Releases up to 0.2.0 ran the queries of dropped users unchecked. Root takes those over. */
export function adoptOrphanedStreams(state: SdbState): SdbRecord[] {
  return changeOwners(state, ({ user }) =>
    user === NO_STREAM_OWNER || state.users.has(user) ? user : ROOT_USER,
  );
}

function changeOwners(
  { dbs }: SdbState,
  ownerOf: (stream: StreamState, db: string) => string,
): SdbRecord[] {
  return [...dbs.values()].flatMap(({ name, streams }) =>
    [...streams.values()].flatMap((stream) => {
      const user = ownerOf(stream, name);
      return user === stream.user ? [] : streamRecords(name, { ...stream, user });
    }),
  );
}
