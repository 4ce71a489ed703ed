import { Socket } from 'node:net';
import type { LinkCredentials, LinkSettings, Preamble } from '@tdnode/sync';
import { expect, test } from 'vitest';
import { ThreadOffers } from './thread-offers.ts';

const ENGINE = { kind: 'engine', index: 0 } as const;

/** Dnodes 1 and 2, each with one engine that never takes its sockets. */
function pair() {
  const state = { isUp: true, keys: [Uint8Array.of(1)] };
  const dnodeOf = (dnodeId: number) => {
    const updates: LinkSettings[] = [];
    const offers: ThreadOffers = new ThreadOffers({
      credentials: () => ({ keys: state.keys }) as unknown as LinkCredentials,
      connected: () => (state.isUp ? [{ dnodeId: 3 - dnodeId, host: 'h', port: 1 }] : []),
      send: (to, frame) => sent.push(() => dnodes[to - 1]!.offers.receive(dnodeId, frame)) > 0,
    });
    const update = (settings: LinkSettings): void => void updates.push(settings);
    offers.add(ENGINE, { update, adopt: () => new Promise(() => {}) });
    return { offers, updates, offerOfPeer: () => updates.at(-1)?.peers[0]?.offer };
  };
  const sent: (() => void)[] = [];
  const dnodes = [dnodeOf(1), dnodeOf(2)] as const;
  const exchange = (): void => {
    for (const { offers } of dnodes) offers.refresh();
    for (const deliver of sent.splice(0)) deliver();
  };
  const share = (): void => {
    for (const { offers } of dnodes)
      offers.share({ threads: { engine: 1, worker: 0 }, detach: () => 9 });
    exchange();
  };
  /** Whether dnode 2 hands on a connection of dnode 1. */
  const isHandedOn = (preamble: Partial<Preamble>): boolean => {
    const socket = new Socket();
    const ticket = dnodes[0].offerOfPeer()!.ticket;
    dnodes[1].offers.handOff({ from: 1, thread: ENGINE, ticket, ...preamble }, socket);
    return !socket.destroyed;
  };
  return { state, dnodes, share, exchange, isHandedOn };
}

test('threads are offered once they are shared', () => {
  const { dnodes, share } = pair();
  share();
  expect(dnodes[0].offerOfPeer()?.threads).toEqual({ engine: 1, worker: 0 });
});

test('threads hear only of changes, such as new keys', () => {
  const { state, dnodes, share, exchange } = pair();
  share();
  const { updates } = dnodes[0];
  updates.length = 0;
  exchange();
  state.keys = [Uint8Array.of(2)];
  exchange();
  expect(updates.map(({ keys }) => keys)).toEqual([state.keys]);
});

test("a connection needs the ticket of the dnode's current replication connection", () => {
  const { state, dnodes, share, exchange, isHandedOn } = pair();
  share();
  const { ticket } = dnodes[0].offerOfPeer()!;
  expect(isHandedOn({})).toBe(true);
  expect(isHandedOn({ from: 3 })).toBe(false);
  expect(isHandedOn({ thread: { kind: 'worker', index: 0 } })).toBe(false);
  state.isUp = false;
  dnodes[1].offers.peerLost(1);
  expect(dnodes[1].updates.at(-1)?.peers).toEqual([]);
  state.isUp = true;
  exchange();
  expect([isHandedOn({ ticket }), isHandedOn({})]).toEqual([false, true]);
});

test('few sockets wait for a thread that hangs', () => {
  const { share, isHandedOn } = pair();
  share();
  expect(Array.from({ length: 100 }, () => isHandedOn({})).filter(Boolean)).toHaveLength(64);
});
