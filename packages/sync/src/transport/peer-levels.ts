import type { IncomingHttpHeaders } from 'node:http';
import { LEVEL_HEADER } from '@tdnode/rpc';

/** The other end of a connection that is being opened. */
export interface MetPeer {
  readonly dnodeId: number;
  /** Set if that end has dialled: the endpoint that it has signed. */
  readonly endPoint?: string;
  /** The highest feature level of its build; undefined if it names none. */
  readonly level: number | undefined;
}

/**
 * Keeps out the builds that could not read this dnode's records and files. Both ends name their
 * level in a header of the WebSocket upgrade, and each asks `refusalOf` before the handshake.
 */
export interface PeerLevels {
  /** The highest feature level of this build. */
  readonly own: number;
  /** Resolves with the reason for refusing a peer, or with undefined. Never rejects. */
  refusalOf(peer: MetPeer): Promise<string | undefined>;
}

export function levelOfPeer(headers: IncomingHttpHeaders): number | undefined {
  return Number(headers[LEVEL_HEADER]) || undefined;
}
