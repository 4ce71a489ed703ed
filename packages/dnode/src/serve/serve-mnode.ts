/** Serves the metadata to other dnodes, and to the HTTP workers of this one. */
import { systemClock } from '@tdnode/common';
import {
  catalogCalls,
  directoryCalls,
  feedCalls,
  routed,
  serve,
  type CacheService,
  type CallServer,
  type CatalogChange,
  type CatalogUpdate,
  type FeedService,
  type MnodeService,
} from '@tdnode/contracts';
import type { Mnode } from '@tdnode/mnode';
import type { MnodeRouter } from '../mnode/mnode-router.ts';
import { notHere } from '../mnode/not-here.ts';
import { ChangeLog } from '../mnode/change-log.ts';
import type { ReadLease } from '../mnode/read-lease.ts';

/** Supplies the mnode service that executes the metadata calls of one server. */
export interface MnodeSource<S extends MnodeService = MnodeService> extends Pick<
  MnodeService,
  'onChange'
> {
  /** The service for the next call. It may throw RedirectError instead. */
  readonly current: () => S;
  /** Returns for how long a caller that has all changes so far may use its caches, in ms. */
  readonly grantLease: (dnodeId: number | undefined) => number;
  /** Grants the read leases. */
  readonly freshness: ReadLease;
  /** The caches of the caller, if that is an HTTP worker. */
  readonly worker?: CacheService;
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
    freshness: router.freshness,
    afterStatement: () => router.changesDelivered(),
  };
}

/** Returns a feed service that forwards each call to the source's current service. */
function feedOf(source: MnodeSource): FeedService {
  return routed(feedCalls, (invoke) => ask(source, ({ feed }) => invoke(feed)));
}

/**
 * Runs a request, and delays its outcome until all recalled read leases have ended. Otherwise the
 * caller could learn of a change that another thread's selects would still miss.
 */
async function ask<T>(
  { current, freshness }: MnodeSource,
  request: (service: MnodeService) => T | Promise<T>,
): Promise<T> {
  const service = current();
  try {
    return await request(service);
  } finally {
    await freshness.granted.recalled();
  }
}

/**
 * Registers the handlers of the mnode's calls. Returns a function that stops recording
 * catalog changes and ends the pending polls for them.
 */
export function serveMnode(server: CallServer, source: MnodeSource): () => void {
  const { current } = source;
  const changes = new ChangeLog<CatalogChange>();
  const stop = source.onChange((change) => {
    const news = changes.add(change);
    source.push?.(news);
  });
  serve(server, feedCalls, feedOf(source));
  serve(
    server,
    directoryCalls,
    routed(directoryCalls, (invoke) => ask(source, ({ directory }) => invoke(directory))),
  );
  serve(server, catalogCalls, {
    execute: async ({ sql, session, place }) => {
      const value = await ask(source, (mnode) => mnode.execute(sql, session)).finally(
        source.afterStatement,
      );
      return { value, news: changes.since(place) };
    },
    ensureChildTables: async ({ db, stable: supertable, tables, session, place, rowsFollow }) => {
      const value = await ask(source, (mnode) =>
        mnode.ensureChildTables(db, supertable, tables, session, rowsFollow),
      );
      return { value, news: changes.since(place) };
    },
    ensureSeries: async ({ place, rowsFollow, ...request }) => {
      const value = await ask(source, (mnode) => mnode.ensureSeries(request, rowsFollow));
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
    database: ({ name }) => ask(source, (mnode) => mnode.database(name)),
    tables: ({ db, names }) => ask(source, (mnode) => mnode.tables(db, names)),
    lookUp: ({ db, names, user }) => ask(source, (mnode) => mnode.lookUp(db, names, user)),
    confirm: async ({ place, readPlace, dnodeId }) => {
      current();
      await source.freshness.confirm();
      current(); // the leadership may have ended meanwhile
      const value = source.freshness.grant(source.worker ?? dnodeId, readPlace);
      return { value, news: changes.since(place) };
    },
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
