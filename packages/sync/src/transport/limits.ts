/**
 * The transport's limits and timeouts, also listed in docs/internals/protocols/transport.md.
 *
 * A frame is one vgroup's unit of data. *Live* frames carry Raft messages and have priority. *Lazy*
 * frames are live ones that may wait briefly to be batched. *Bulk* frames carry files.
 */
import { scaledTimeoutMs } from '@tdnode/common';
import { MAX_PAYLOAD_BYTES } from '@tdnode/wal';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The maximum size of a live frame: the largest write (a 40 MiB WAL record) plus overhead. */
export const MAX_FRAME_BYTES = 48 * MIB;
/**
 * The maximum size of a bulk frame. It fits any record that a WAL can hold, because releases up to
 * 0.6.0 could log an mnode record above `MAX_FRAME_BYTES`, and that must still be replicated.
 */
export const MAX_BULK_FRAME_BYTES = MAX_PAYLOAD_BYTES + MIB;
/**
 * Frames are batched into messages of about this size: large enough to save system calls, small
 * enough to send in one event loop iteration.
 */
export const BATCH_BYTES = 256 * KIB;
/** The maximum WebSocket message: an almost full batch plus the largest frame. */
export const MAX_MESSAGE_BYTES = MAX_FRAME_BYTES + BATCH_BYTES + 64;
/** The live bytes that may be queued for one peer before `send` returns false. */
export const LIVE_QUEUE_BYTES = 64 * MIB;
/**
 * Frames up to this size (votes, Raft heartbeats) may exceed the queue limit, so that data never
 * blocks them.
 */
export const SMALL_FRAME_BYTES = 4 * KIB;
/** The amount by which small frames may exceed `LIVE_QUEUE_BYTES`. */
export const SMALL_RESERVE_BYTES = 1 * MIB;
/**
 * How long a lazy frame waits to be batched with an urgent one. Under load, this saves a message
 * and a wake-up.
 */
export const LAZY_MS = 3;
/**
 * The live bytes that may be buffered in the socket. The rest stays in the send queue, so the
 * connection's own heartbeats can overtake it.
 */
export const LIVE_AHEAD_BYTES = 1 * MIB;
/** The bulk bytes that may be queued for one peer. Each vgroup may always queue one frame. */
export const BULK_QUEUE_BYTES = 4 * MIB;
/** Bulk frames are sent in chunks of this size, so that live frames can be interleaved. */
export const BULK_CHUNK_BYTES = 64 * KIB;
/**
 * The limit on unacknowledged bulk bytes, which bounds the delay of a live frame (4 ms at 1
 * Gbit/s).
 */
export const BULK_WINDOW_BYTES = 512 * KIB;
/** The receiver acknowledges bulk data after this many bytes. */
export const BULK_ACK_BYTES = 128 * KIB;
/** The default limit on a dnode's total bulk send rate. */
export const BULK_BYTES_PER_SECOND = 64 * MIB;
/** The maximum number of open sockets: peers, and as many again that are still authenticating. */
export const MAX_SOCKETS = 2048;
/** The share of the process's open-file limit that these sockets may use. */
export const SHARE_OF_FILES = 1 / 8;

/**
 * A connection between threads is avoided once it has been silent for this share of `silenceMs`:
 * 750 ms by default, which is over two of its heartbeats, and less than an election timeout.
 */
export const RESPONSIVE_SHARE = 5 / 8;
/**
 * A silent connection between threads is closed only after this multiple of `silenceMs`, because
 * closing fails the requests in flight.
 */
export const PATIENCE_FACTOR = 8;
/** A connection between threads is also closed when it has not been used for this long. */
export const UNUSED_LINK_MS = 60_000;
/** The longest pause between two attempts to open a connection between threads. */
export const LINK_RETRY_MAX_MS = 10_000;

/** The transport's intervals and timeouts. Tests may shorten them together. */
export interface TransportTiming {
  /**
   * The interval of a connection's own heartbeats, in each direction. These are not Raft's
   * heartbeats.
   */
  readonly heartbeatMs: number;
  /**
   * A connection is broken once either direction is silent for this long. Detection takes up to one
   * more heartbeat: 1.5 s by default.
   */
  readonly silenceMs: number;
  /** The time allowed for a connection's upgrade request, and again for its handshake. */
  readonly handshakeMs: number;
  /** The initial and maximum backoff between dials. Half of each pause is jitter. */
  readonly dialPauseMs: number;
  readonly dialPauseMaxMs: number;
  /**
   * The dnode with the higher id dials only after at least this long without a connection; normally
   * the lower id dials.
   */
  readonly fallbackDialMs: number;
}

export const STANDARD_TIMING: TransportTiming = {
  heartbeatMs: 300,
  silenceMs: 1200,
  handshakeMs: 2000,
  dialPauseMs: 50,
  dialPauseMaxMs: 1000,
  fallbackDialMs: 1500,
};

/**
 * The timing for the given election timeout. A broken connection starts an election at once, so
 * `silenceMs` grows with that timeout, to keep silence from causing an election early.
 */
export function transportTiming(electionTimeoutMs: number): TransportTiming {
  return {
    ...STANDARD_TIMING,
    silenceMs: scaledTimeoutMs(STANDARD_TIMING.silenceMs, electionTimeoutMs),
    handshakeMs: scaledTimeoutMs(STANDARD_TIMING.handshakeMs, electionTimeoutMs),
  };
}
