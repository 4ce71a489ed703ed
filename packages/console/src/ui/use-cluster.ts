/** The cluster state shared by all pages, kept current by one event stream. */
import { useEffect, useState } from 'preact/hooks';
import { applyMessage, type ClusterState, type Message } from '../model/cluster-state.ts';
import { clusterEventsOf, addEvents, type ClusterEvent } from '../model/cluster-events.ts';
import { noRates, withState, type RateHistory } from '../model/ingest-rate.ts';
import { withSample, type CountSample } from '../model/statement-rates.ts';
import { followEvents } from '../net/events.ts';
import type { Session } from '../net/session.ts';
import { useWords } from '../words/choose.ts';
import type { Listing } from './list.tsx';

/** The latest cluster state, the data derived from it, and the connection status. */
export interface Live {
  readonly state: ClusterState | undefined;
  /** Server time of the last message, in ms. */
  readonly at: number;
  readonly isLost: boolean;
  readonly rates: RateHistory;
  /** Recent samples of the statement counters. */
  readonly samples: readonly CountSample[];
  /** When each incoming replica was first seen, in ms, by vnode key. */
  readonly arrivals: ReadonlyMap<string, number>;
  /** Newest first. */
  readonly events: readonly ClusterEvent[];
}

const initial: Live = {
  state: undefined,
  at: 0,
  isLost: false,
  rates: noRates,
  samples: [],
  arrivals: new Map(),
  events: [],
};

function after(live: Live, message: Message): Live {
  const state = applyMessage(live.state, message);
  const newEvents = live.state === undefined ? [] : clusterEventsOf(live.state, state, message.at);
  const events = newEvents.length === 0 ? live.events : addEvents(live.events, newEvents);
  const arrivals = new Map(
    Object.entries(state.vnodes)
      .filter(([, { move }]) => move === 'in')
      .map(([key]) => [key, live.arrivals.get(key) ?? message.at]),
  );
  const rates = withState(live.rates, state, message.at);
  const samples = withSample(live.samples, { at: message.at, statements: state.statements });
  return { state, at: message.at, isLost: false, rates, samples, arrivals, events };
}

/** Follows the session's event stream. Calls `onRefused` if the server rejects the login. */
export function useCluster(session: Session, onRefused: () => void): Live {
  const [live, setLive] = useState(initial);
  useEffect(() => {
    const abort = new AbortController();
    void followEvents(
      session,
      {
        message: (message) => setLive((before) => after(before, message)),
        lost: () => setLive((before) => ({ ...before, isLost: true })),
        refused: onRefused,
      },
      abort.signal,
    );
    return () => abort.abort();
  }, [session.authorization]);
  return live;
}

/**
 * Returns when the lists of dnodes, vnodes and databases were last current, in server ms, or 0 if
 * never. Returns undefined while they are current.
 */
export function staleSince({ state, isLost, at }: Live): number | undefined {
  return state?.here['dnode']?.listedAt ?? (isLost ? at : undefined);
}

/** Rows derived from the event stream, marked as out of date while it is disconnected. */
export function useLiveListing<T>({ state, isLost }: Live, rows: readonly T[]): Listing<T> {
  const { connection } = useWords();
  return { rows: state && rows, errorMessage: isLost ? connection.stale : '' };
}
