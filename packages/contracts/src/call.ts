/**
 * Declarations of calls. A service is a table of calls, from which its interface, clients and
 * dispatch are derived (service.ts).
 */
import type { Shape } from '@tdnode/codec';
import { Level } from './levels.ts';
import { MAX_SMALL_BYTES } from './limits.ts';

/** How a transport treats a call. */
export interface CallOptions {
  /** Whether it may be sent again when its outcome is unknown. */
  readonly isIdempotent: boolean;
  /** Its name on the wire. Default: the names of its service and its entry, such as `vnode.tags`. */
  readonly name?: string;
  /** The feature level that introduced it. Default: the base level. */
  readonly since?: number;
  /**
   * Which callers are accepted. `same` (default): dnodes of this cluster; `any`: also dnodes that
   * have not joined; `unsigned`: also unauthenticated ones.
   */
  readonly cluster?: 'same' | 'any' | 'unsigned';
  /** Each lane has its own sockets, so that `control` calls never queue behind data. Default `data`. */
  readonly lane?: 'control' | 'data' | 'query' | 'feed';
  /** Maximum bytes of the request, and of the response. Default `MAX_SMALL_BYTES`. */
  readonly maxBytes?: number;
  /** Timeout for the response, or for the start of a stream. Default 30 s. It grows with `electionTimeout`. */
  readonly deadlineMs?: number;
}

/** One request, one response. */
export interface Call<Q, R> extends Required<CallOptions> {
  readonly request: Shape<Q>;
  readonly response: Shape<R>;
}

/** One request, answered by a stream of frames under back-pressure. */
export interface StreamCall<Q> extends Required<CallOptions> {
  readonly request: Shape<Q>;
  /**
   * Shapes of the frames that are not batches. Transports forward frames unchanged, so these shapes
   * have no levels.
   */
  readonly frames: readonly Shape<unknown>[];
}

/** A call of either kind. */
export type AnyCall = Call<unknown, unknown> | StreamCall<unknown>;

/** The calls of a service. */
export type CallTable = Readonly<Record<string, AnyCall>>;

const DEFAULTS = {
  name: '',
  since: Level.base,
  cluster: 'same',
  lane: 'data',
  maxBytes: MAX_SMALL_BYTES,
  deadlineMs: 30_000,
} as const;

/** Declares an entry of a service. */
export function call<Q, R>(
  declaration: CallOptions & Pick<Call<Q, R>, 'request' | 'response'>,
): Call<Q, R> {
  return { ...DEFAULTS, ...declaration };
}

/** Declares an entry of a service whose response is a stream. */
export function stream<Q>(
  declaration: CallOptions &
    Pick<StreamCall<Q>, 'request'> &
    Partial<Pick<StreamCall<Q>, 'frames'>>,
): StreamCall<Q> {
  return { ...DEFAULTS, frames: [], ...declaration };
}

/** Declares a service, giving each unnamed call the name `<prefix>.<key>`. */
export function service<T extends CallTable>(prefix: string, calls: T): T {
  const named = Object.entries(calls).map(([key, one]) => [
    key,
    { ...one, name: one.name || `${prefix}.${key}` },
  ]);
  return Object.fromEntries(named) as T;
}
