/** Serves the metadata to other dnodes, and to the HTTP workers of this one. */
import { systemClock } from '@tdnode/common';
import {
  catalogCalls,
  feedCalls,
  routed,
  serve,
  type CallServer,
  type CatalogUpdate,
  type FeedService,
  type MnodeService,
} from '@tdnode/contracts';
import type { Mnode } from '@tdnode/mnode';
import type { MnodeRouter } from '../mnode/mnode-router.ts';
import { notHere } from '../mnode/not-here.ts';
import { ChangeLog } from './change-log.ts';

/** Supplies the mnode service that executes the metadata calls of one server. */
export interface MnodeSource<S extends MnodeService = MnodeService> extends Pick<
  MnodeService,
  'onChange'
> {
  /** The service for the next call. It may throw RedirectError instead. */
  readonly current: () => S;
  /** Returns for how long a caller that has all changes so far may use its caches, in ms. */
  readonly grantLease: (dnodeId: number | undefined) => number;
  /** Awaited before a statement returns, whether it failed or not. */
  readonly afterStatement?: () => Promise<void>;
  /** Called with each change, for a client that does not poll (`MnodeClient.applyChanges`). */
  readonly push?: (news: CatalogUpdate) => void;
}

/**
 * The source for calls from other dnodes: the local mnode while it is the leader. Otherwise the
 * caller is redirected; forwarding its call through the router could loop between dnodes.
 */
export function localLeaderSource(
  router: MnodeRouter,
  requireLeader: () => void,
): MnodeSource<Mnode> {
  return {
    current: () => {
      requireLeader();
      if (router.local === undefined) throw notHere('mnode');
      return router.local;
    },
    onChange: (listener) => router.onChange(listener),
    grantLease: (dnodeId) => router.grantLease(dnodeId),
    afterStatement: () => router.changesDelivered(),
  };
}

/** Returns a feed service that forwards each call to the source's current service. */
export function feedOf({ current }: MnodeSource): FeedService {
  return routed(feedCalls, async (invoke) => invoke(current().feed));
}

/**
 * Registers the handlers of `catalogCalls` and `feedCalls`. Returns a function that stops recording
 * catalog changes and ends the pending polls for them.
 */
export function serveMnode(server: CallServer, source: MnodeSource): () => void {
  const { current } = source;
  const changes = new ChangeLog();
  const stop = source.onChange((change) => {
    const news = changes.add(change);
    source.push?.(news);
  });
  serve(server, feedCalls, feedOf(source));
  serve(server, catalogCalls, {
    execute: async ({ sql, session, place }) => {
      const value = await current().execute(sql, session).finally(source.afterStatement);
      return { value, news: changes.since(place) };
    },
    ensureChildTables: async ({ db, stable: supertable, tables, session, place }) => {
      const value = await current().ensureChildTables(db, supertable, tables, session);
      return { value, news: changes.since(place) };
    },
    ensureSeries: async ({ place, ...request }) => {
      const value = await current().ensureSeries(request);
      return { value, news: changes.since(place) };
    },
    authenticate: ({ user, password, address }, { signal }) => {
      const client = address === '' ? undefined : { address, isGone: () => signal.aborted };
      return current().authenticate(user, password, client);
    },
    scramChallenge: ({ user }) => current().scramChallenge(user),
    authenticateScram: ({ proof, address }, { signal }) =>
      current().authenticateScram(proof, { address, isGone: () => signal.aborted }),
    user: ({ name }) => current().user(name),
    database: ({ name }) => current().database(name),
    tables: ({ db, names }) => current().tables(db, names),
    lookUp: ({ db, names, user }) => current().lookUp(db, names, user),
    changes: async (place, { signal }) => {
      current();
      const arrivedAt = systemClock.monotonic();
      await changes.wait(place, signal);
      current(); // the leadership may have ended meanwhile
      const heldMs = systemClock.monotonic() - arrivedAt;
      return { ...changes.since(place), leaseMs: heldMs + source.grantLease(place.dnodeId) };
    },
  });
  return () => {
    stop();
    changes.close();
  };
}
