/** Shows the mnode of this dnode to the others. A mnode that is not the master throws RedirectError by itself. */
import type { FeedOperation } from '../services/feed-service.ts';
import type { MnodeService } from '../services/mnode-service.ts';
import {
  mnodeAuthenticate,
  mnodeChanges,
  mnodeDatabase,
  mnodeEnsureChildTables,
  mnodeExecute,
  mnodeFeed,
  mnodeTables,
  mnodeUser,
  type ChangeNews,
} from '../messages/mnode-calls.ts';
import { ChangeLog } from './change-log.ts';
import type { CallServer } from '../messages/call-ends.ts';

/** What else decides about a call before it reaches the mnode. */
export interface MnodeGate {
  /** Throws RedirectError when the mnode here is not the master; asked also before waiting for changes. */
  readonly demandMaster: () => void;
  /** Hears each change when it is made, for a caller who is told without asking (`RemoteMnodeService.hear`). */
  readonly tell?: (news: ChangeNews) => void;
}

/** Answers every call of MnodeService by `mnode`; returns the way to stop listening to its changes. */
export function registerMnodeCalls(
  server: CallServer,
  mnode: MnodeService,
  gate: MnodeGate = { demandMaster: () => {} },
): () => void {
  const changes = new ChangeLog();
  const stop = mnode.onChange((change) => {
    const news = changes.add(change);
    gate.tell?.(news);
  });
  server.handle(mnodeExecute, async ({ sql, session, place }) => {
    gate.demandMaster();
    const value = await mnode.execute(sql, session);
    return { value, news: changes.since(place) };
  });
  server.handle(mnodeEnsureChildTables, async ({ db, stable, tables, session, place }) => {
    gate.demandMaster();
    const value = await mnode.ensureChildTables(db, stable, tables, session);
    return { value, news: changes.since(place) };
  });
  server.handle(mnodeAuthenticate, async ({ user, password, address }, { signal }) => {
    gate.demandMaster();
    const client = address === '' ? undefined : { address, isGone: () => signal.aborted };
    return mnode.authenticate(user, password, client);
  });
  server.handle(mnodeUser, async ({ name }) => {
    gate.demandMaster();
    return mnode.user(name);
  });
  server.handle(mnodeDatabase, async ({ name }) => {
    gate.demandMaster();
    return mnode.database(name);
  });
  server.handle(mnodeTables, async ({ db, names }) => {
    gate.demandMaster();
    return mnode.tables(db, names);
  });
  server.handle(mnodeFeed, async (message) => {
    gate.demandMaster();
    const { operation, request } = message as { operation: FeedOperation; request: never };
    return { value: await mnode.feed(operation, request) };
  });
  server.handle(mnodeChanges, async (place, { signal }) => {
    gate.demandMaster();
    const news = await changes.wait(place, signal);
    gate.demandMaster();
    return news;
  });
  return () => {
    stop();
    changes.close();
  };
}
