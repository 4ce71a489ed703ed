import type { VnodeService } from '@tdnode/contracts';
import { MAX_REQUESTERS } from '@tdnode/vnode';

const KINDS = ['write', 'query'] as const;
/** A write to one vgroup, or a fragment for one. */
export type RequestKind = (typeof KINDS)[number];

const TRANSPORTS = ['local', 'forwarded', 'thread', 'rpc'] as const;
type TransportName = (typeof TRANSPORTS)[number];

const WRITE_REASONS = ['no_connection', 'no_thread_connection'] as const;
const REASONS = [
  ...WRITE_REASONS,
  'large_request',
  'streamed_result',
  'congested',
  'overdue',
  'connection_lost',
] as const;
/** Why a request did not take the cheapest way; see docs/reference/metrics.md. */
export type FallbackReason = (typeof REASONS)[number];

/** A thread's cells are its query frames, and then these for each kind. */
const COUNTERS = [...TRANSPORTS, ...REASONS];
const QUERY_FRAMES_CELL = 0;
const CELLS = 1 + KINDS.length * COUNTERS.length;
const THREAD_BYTES = CELLS * Float64Array.BYTES_PER_ELEMENT;

/** The sums over all threads, since startup. */
export interface TransportTotals {
  readonly requests: readonly { kind: RequestKind; transport: TransportName; count: number }[];
  readonly fallbacks: readonly { kind: RequestKind; reason: FallbackReason; count: number }[];
  readonly queryFrames: number;
}

/**
 * Counts how a dnode's writes and fragments reach their vnodes. Each thread writes only its own
 * cells of a shared buffer, and a restarted worker continues those of its predecessor.
 */
export class TransportCounts {
  readonly shared: SharedArrayBuffer;
  readonly #own: Float64Array;

  /** `requester` is the thread's number, 0 for the main thread. */
  constructor(shared = new SharedArrayBuffer(MAX_REQUESTERS * THREAD_BYTES), requester = 0) {
    this.shared = shared;
    this.#own = new Float64Array(shared, requester * THREAD_BYTES, CELLS);
  }

  add(kind: RequestKind, counter: TransportName | FallbackReason): void {
    this.#own[cellOf(kind, counter)]!++;
  }

  addQueryFrame(): void {
    this.#own[QUERY_FRAMES_CELL]!++;
  }

  /** Returns the same vnodes, whose writes and queries each add to `counters`. */
  counted(vnodes: VnodeService, ...counters: (TransportName | FallbackReason)[]): VnodeService {
    return {
      ...vnodes,
      write: (vgId, kind, payload) => {
        for (const counter of counters) this.add('write', counter);
        return vnodes.write(vgId, kind, payload);
      },
      query: (request) => {
        for (const counter of counters) this.add('query', counter);
        return vnodes.query(request);
      },
    };
  }

  totals(): TransportTotals {
    const sums = new Float64Array(CELLS);
    for (const [i, count] of new Float64Array(this.shared).entries()) sums[i % CELLS]! += count;
    return {
      requests: KINDS.flatMap((kind) =>
        TRANSPORTS.map((transport) => ({ kind, transport, count: sums[cellOf(kind, transport)]! })),
      ),
      fallbacks: KINDS.flatMap((kind) => {
        const reasons = kind === 'write' ? WRITE_REASONS : REASONS;
        return reasons.map((reason) => ({ kind, reason, count: sums[cellOf(kind, reason)]! }));
      }),
      queryFrames: sums[QUERY_FRAMES_CELL]!,
    };
  }
}

function cellOf(kind: RequestKind, counter: TransportName | FallbackReason): number {
  return 1 + KINDS.indexOf(kind) * COUNTERS.length + COUNTERS.indexOf(counter);
}
