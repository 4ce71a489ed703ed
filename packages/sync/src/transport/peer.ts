import { backoffMs, type Random } from '@tdnode/common';
import { replaces } from './duplicates.ts';
import type { HandshakeStep } from './handshake.ts';
import type { TransportTiming } from './limits.ts';
import { CloseCode, type Link } from './link.ts';

/** Where a dnode's transport listens. */
export interface PeerAddress {
  readonly dnodeId: number;
  readonly host: string;
  /** The port of its transport: serverPort + 10. */
  readonly port: number;
  /**
   * Set for a peer that never dials, such as the arbitrator. It is dialled immediately, regardless
   * of the ids.
   */
  readonly neverDials?: boolean;
}

/** The dependencies and callbacks of a `Peer`. */
export interface PeerOptions {
  readonly selfId: number;
  readonly timing: TransportTiming;
  readonly random: Random;
  readonly dial: (address: PeerAddress) => Dialling;
  readonly onUp: () => void;
  readonly onDown: (reason: string) => void;
}

/** A dial in progress. */
export interface Dialling {
  abort(): void;
}

/**
 * Maintains the connection to one other dnode. The side with the lower id dials immediately, the
 * other only after a while without a connection. Retries use exponential backoff with jitter, and
 * each dial resolves the host name again.
 */
export class Peer {
  readonly dnodeId: number;
  readonly #options: PeerOptions;
  /** Undefined for a peer that only connects inbound and is never dialled. */
  #address: PeerAddress | undefined;
  #link: Link | undefined;
  #dialling: Dialling | undefined;
  #timer: NodeJS.Timeout | undefined;
  #failures = 0;
  /** The id of the last connection that was up. */
  #lastConnectionId = '';
  #isClosed = false;

  constructor(dnodeId: number, options: PeerOptions) {
    this.dnodeId = dnodeId;
    this.#options = options;
  }

  /** The current connection (a `Link`), if one is up. */
  get link(): Link | undefined {
    return this.#link;
  }

  /**
   * Sets the peer's address. If it has changed, a dial in progress is aborted and, unless a
   * connection is up, a new one is scheduled.
   */
  setAddress(address: PeerAddress): void {
    const old = this.#address;
    this.#address = address;
    if (old?.host === address.host && old.port === address.port) return;
    this.#dialling?.abort();
    this.#dialling = undefined;
    this.#failures = 0;
    this.#schedule();
  }

  /**
   * Called when a link is authenticated. It becomes the current connection, or is closed as a
   * duplicate.
   */
  onAuthenticated(link: Link, { seen }: NonNullable<HandshakeStep['proved']>): void {
    if (link.isDialled) this.#dialling = undefined;
    const current = this.#link;
    const isWanted =
      !this.#isClosed &&
      (current === undefined || (!link.isDialled && replaces(link.facts!, current.facts!, seen)));
    if (!isWanted) {
      link.close(CloseCode.duplicate, 'another connection to this peer is open');
      return;
    }
    this.#link = undefined;
    if (current !== undefined) {
      current.close(CloseCode.duplicate, 'replaced by a newer connection');
      this.#options.onDown('replaced by a newer connection');
    }
    this.#clearTimer();
    this.#failures = 0;
    this.#link = link;
    link.begin(this.#lastConnectionId);
    this.#lastConnectionId = link.facts!.id;
    this.#options.onUp();
  }

  /** Called when a link ends. Redials if it was the current one. */
  ended(link: Link, reason: string): void {
    if (link !== this.#link) return;
    this.#link = undefined;
    this.#options.onDown(reason);
    this.#schedule();
  }

  /** Schedules a retry after a failed dial. */
  dialFailed(): void {
    this.#dialling = undefined;
    this.#failures++;
    this.#schedule();
  }

  /** Closes the connection and stops dialling. */
  close(reason: string): void {
    this.#isClosed = true;
    this.#clearTimer();
    this.#dialling?.abort();
    this.#link?.close(CloseCode.going, reason);
  }

  #schedule(): void {
    if (this.#isClosed || this.#address === undefined) return;
    if (this.#link !== undefined || this.#dialling !== undefined) return;
    this.#clearTimer();
    this.#timer = setTimeout(() => this.#dial(), this.#pauseMs());
  }

  #pauseMs(): number {
    const { timing, random, selfId } = this.#options;
    const jitter = 0.5 + random.next() / 2;
    const isFirst = selfId < this.dnodeId || this.#address!.neverDials === true;
    const backoff = { firstMs: timing.dialPauseMs, maxMs: timing.dialPauseMaxMs };
    const pause = backoffMs(backoff, this.#failures + 1);
    if (isFirst) return this.#failures === 0 ? 0 : pause * jitter;
    return Math.max(pause, timing.fallbackDialMs) * (0.5 + jitter);
  }

  #dial(): void {
    this.#timer = undefined;
    this.#dialling = this.#options.dial(this.#address!);
  }

  #clearTimer(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
