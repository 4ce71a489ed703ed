import type { Socket } from 'node:net';
import { backoffMs, errorMessageOf, systemClock, type Logger } from '@tdnode/common';
import {
  BULK_BYTES_PER_SECOND,
  LINK_RETRY_MAX_MS,
  PATIENCE_FACTOR,
  RESPONSIVE_SHARE,
  UNUSED_LINK_MS,
} from './limits.ts';
import { CloseCode, Link } from './link.ts';
import { LinkPump } from './link-pump.ts';
import type { PeerAddress } from './peer.ts';
import { threadName, type LinkThread } from './preamble.ts';
import { ThreadEndpoint, type LinkCredentials, type LinkEnd } from './thread-endpoint.ts';
import { TokenBucket } from './token-bucket.ts';

/** A few failures are usual, as while the other thread starts. This many in a row are logged. */
const FAILURES_TO_WARN = 8;

/** The threads of a dnode that take connections. */
export interface ThreadOffer {
  /**
   * The secret that a dialler puts in its `Preamble`. It is valid until the replication connection
   * that delivered this offer breaks.
   */
  readonly ticket: Uint8Array;
  /** How many there are of each kind. */
  readonly threads: Readonly<Record<LinkThread['kind'], number>>;
}

/** A dnode to which the main thread has a replication connection. */
export interface LinkPeer extends PeerAddress {
  readonly offer: ThreadOffer | undefined;
}

/** What the main thread tells the others, whenever it changes. */
export interface LinkSettings extends LinkCredentials {
  readonly peers: readonly LinkPeer[];
}

/** An authenticated connection to a thread of another dnode. */
export interface ThreadLink {
  readonly dnodeId: number;
  /** Like `Transport.send`. */
  send(vgId: number, parts: readonly Uint8Array[], lane: 'live' | 'lazy'): boolean;
  queuedBytes(): number;
}

/** The user of one link. */
export interface LinkHandler {
  /** Whether it awaits a response, so that closing the link would fail a request. */
  readonly isBusy?: boolean;
  /** See `FrameListener`. If it throws, the link is closed. */
  onFrame(vgId: number, bytes: Uint8Array): void;
  /** Called when the queue has become shorter. */
  onSent?(): void;
  /** All frames in flight are lost, and no callback follows. */
  onEnd?(reason: string): void;
}

/** The dependencies of `ThreadLinks`. */
export interface ThreadLinksOptions<H extends LinkHandler> {
  /** This thread. It connects only to threads of its own kind. */
  readonly thread: LinkThread;
  readonly logger: Logger;
  /** Called for each authenticated link, whichever side has dialled it. */
  readonly handlerOf: (link: ThreadLink) => H;
}

/** The way to one thread of another dnode. */
interface Route<H> {
  readonly dnodeId: number;
  readonly thread: LinkThread;
  state: 'down' | 'dialling' | { readonly link: Link; readonly handler: H };
  failures: number;
  /** In monotonic ms. */
  retryAt: number;
  /** Ticks since it was last asked for. */
  unusedTicks: number;
}

/**
 * The connections of one engine or HTTP worker to its counterparts on other dnodes
 * (docs/internals/protocols/transport.md). They are shortcuts for what the main thread's `Transport`
 * could also carry: a caller that gets no link uses that instead.
 *
 * Only the `Transport` decides whether a dnode is reachable, and a link is closed when the
 * transport loses its dnode. Silence on a link means only that a thread is busy, so a silent link
 * is first avoided, and closed much later.
 */
export class ThreadLinks<H extends LinkHandler> {
  readonly #options: ThreadLinksOptions<H>;
  readonly #pump = new LinkPump();
  readonly #bulkRate = new TokenBucket(BULK_BYTES_PER_SECOND, 0);
  /** By dnode id, and the index of its thread. */
  readonly #routes = new Map<number, Route<H>[]>();
  /** Every link that has not ended, with its dnode. */
  readonly #links = new Map<Link, number>();
  #peers = new Map<number, LinkPeer>();
  #settings: LinkSettings | undefined;
  #endpoint: ThreadEndpoint | undefined;
  #ticker: NodeJS.Timeout | undefined;
  /** Set by `drain`, after which no link is accepted. */
  #onDrained: (() => void) | undefined;

  constructor(options: ThreadLinksOptions<H>) {
    this.#options = options;
  }

  /** Ends the links of the dnodes that are no longer listed, before it returns. */
  update(settings: LinkSettings): void {
    this.#settings = settings;
    this.#peers = new Map(settings.peers.map((peer) => [peer.dnodeId, peer]));
    this.#endpoint?.renew(settings);
    this.#endLinksOfLostPeers('the replication connection broke');
    this.#retire();
  }

  /** Takes over a connection whose preamble the main thread has read. Must follow an `update`. */
  adopt(socket: Socket): Promise<void> {
    return this.#openEndpoint().adopt(socket);
  }

  /** Whether that dnode takes connections from this thread. */
  isOffered(dnodeId: number): boolean {
    return this.#countOn(dnodeId) > 0;
  }

  /**
   * Returns the handler of the link to a dnode's thread `number`, modulo their count. Returns
   * undefined while there is no responsive link, and then dials if that is due.
   */
  to(dnodeId: number, number: number): H | undefined {
    const count = this.#countOn(dnodeId);
    if (count === 0) return undefined;
    const route = this.#routeTo(dnodeId, number % count);
    const { state } = route;
    route.unusedTicks = 0;
    if (state === 'down' && systemClock.monotonic() >= route.retryAt) this.#dial(route);
    if (typeof state === 'string') return undefined;
    const maxSilentMs = this.#settings!.timing.silenceMs * RESPONSIVE_SHARE;
    return state.link.silentMs <= maxSilentMs ? state.handler : undefined;
  }

  /** Sends the frames that are not lazy now, instead of at the end of the event loop iteration. */
  flush(): void {
    this.#pump.flush();
  }

  /** Refuses new links, and resolves when the other dnodes have closed those that they dialled. */
  drain(): Promise<void> {
    return new Promise((resolve) => {
      this.#onDrained = resolve;
      this.#checkDrained();
    });
  }

  /** Ends all links. */
  async close(): Promise<void> {
    this.#peers.clear();
    this.#endLinksOfLostPeers('this dnode is stopping');
    await this.#endpoint?.close();
  }

  #countOn(dnodeId: number): number {
    return this.#peers.get(dnodeId)?.offer?.threads[this.#options.thread.kind] ?? 0;
  }

  #routeTo(dnodeId: number, index: number): Route<H> {
    let routes = this.#routes.get(dnodeId);
    if (routes === undefined) this.#routes.set(dnodeId, (routes = []));
    return (routes[index] ??= {
      dnodeId,
      thread: { kind: this.#options.thread.kind, index },
      state: 'down',
      failures: 0,
      retryAt: 0,
      unusedTicks: 0,
    });
  }

  #endLinksOfLostPeers(reason: string): void {
    for (const dnodeId of this.#routes.keys())
      if (!this.#peers.has(dnodeId)) this.#routes.delete(dnodeId);
    for (const [link, dnodeId] of this.#links)
      if (!this.#peers.has(dnodeId)) link.terminate(reason);
  }

  #openEndpoint(): ThreadEndpoint {
    const { thread, logger } = this.#options;
    const options = {
      thread,
      logger,
      isPeer: (dnodeId: number) => this.#peers.has(dnodeId),
      onAccepted: (dnodeId: number, end: LinkEnd) => this.#open(dnodeId, end, undefined),
    };
    return (this.#endpoint ??= new ThreadEndpoint(options, this.#settings!));
  }

  #dial(route: Route<H>): void {
    const { dnodeId, thread } = route;
    const peer = this.#peers.get(dnodeId)!;
    route.state = 'dialling';
    const onOpen = (end: LinkEnd): void => {
      // The dnode was lost meanwhile, so this may be a connection to its former process.
      if (!this.#isCurrent(route)) end.socket.terminate();
      else this.#open(dnodeId, end, route);
    };
    this.#openEndpoint()
      .dial(peer, { thread, ticket: peer.offer!.ticket }, onOpen)
      .catch((error: unknown) => this.#markDown(route, errorMessageOf(error)));
  }

  #isCurrent(route: Route<H>): boolean {
    return this.#routes.get(route.dnodeId)?.[route.thread.index] === route;
  }

  /**
   * Schedules the next dial, with backoff. A long pause is acceptable, because the main thread
   * carries the traffic meanwhile.
   */
  #markDown(route: Route<H>, reason: string): void {
    const { logger } = this.#options;
    const backoff = { firstMs: this.#settings!.timing.dialPauseMs, maxMs: LINK_RETRY_MAX_MS };
    route.state = 'down';
    route.retryAt = systemClock.monotonic() + backoffMs(backoff, ++route.failures);
    const text = `no connection to ${threadName(route.thread)} of dnode ${route.dnodeId}: ${reason}`;
    if (route.failures === FAILURES_TO_WARN)
      logger.warn('SYN', `${text}; the main thread carries its traffic`);
    else logger.debug('SYN', () => text);
  }

  /** Runs the handshake. `route` is undefined for a link that the other dnode has dialled. */
  #open(dnodeId: number, end: LinkEnd, route: Route<H> | undefined): void {
    const { timing } = this.#settings!;
    let handler: H | undefined;
    const link: Link = new Link({
      ...end,
      isDialledByLower: false, // each direction has its own link, so none is a duplicate
      clock: systemClock,
      timing: { ...timing, silenceMs: timing.silenceMs * PATIENCE_FACTOR },
      bulkRate: this.#bulkRate,
      onProved: () => {
        if (route === undefined && this.#onDrained !== undefined)
          return link.close(CloseCode.going, 'this dnode is stopping');
        link.begin('');
        handler = this.#options.handlerOf({
          dnodeId,
          send: (vgId, parts, lane) => this.#pump.send(link, vgId, parts, lane),
          queuedBytes: () => link.queuedBytes,
        });
        if (route !== undefined) this.#markUp(route, link, handler);
      },
      onFrame: (_link, vgId, bytes) => handler?.onFrame(vgId, bytes),
      onSent: () => handler?.onSent?.(),
      onDrain: () => {},
      onEnd: (_link, reason) => {
        this.#forget(link);
        if (route !== undefined) this.#markDown(route, reason);
        handler?.onEnd?.(reason);
      },
    });
    this.#links.set(link, dnodeId);
    this.#ticker ??= setInterval(() => this.#tick(), timing.heartbeatMs).unref();
  }

  #markUp(route: Route<H>, link: Link, handler: H): void {
    route.state = { link, handler };
    route.failures = 0;
    this.#options.logger.debug(
      'SYN',
      () => `connection to ${threadName(route.thread)} of dnode ${route.dnodeId} is up`,
    );
  }

  #forget(link: Link): void {
    this.#links.delete(link);
    this.#checkDrained();
    if (this.#links.size > 0) return;
    clearInterval(this.#ticker);
    this.#ticker = undefined;
  }

  #checkDrained(): void {
    if ([...this.#links.keys()].every(({ isDialled }) => isDialled)) this.#onDrained?.();
  }

  #tick(): void {
    const now = systemClock.monotonic();
    for (const link of this.#links.keys()) link.tick(now);
    for (const routes of this.#routes.values()) routes.forEach((route) => route.unusedTicks++);
    this.#retire();
  }

  /** Closes the dialled links that are no longer offered or used, once they await no response. */
  #retire(): void {
    const maxUnusedTicks = UNUSED_LINK_MS / this.#settings!.timing.heartbeatMs;
    for (const { dnodeId, state, unusedTicks } of [...this.#routes.values()].flat()) {
      if (typeof state === 'string' || state.handler.isBusy === true) continue;
      if (!this.isOffered(dnodeId) || unusedTicks > maxUnusedTicks)
        state.link.close(CloseCode.going, 'it is no longer used');
    }
  }
}
