/** How calls are declared. A service is a table of them, from which its interface, clients and dispatch follow (service.ts). */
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
  /** `any`: also between dnodes that have not joined; `unsigned`: without authentication. Default `same`. */
  readonly cluster?: 'same' | 'any' | 'unsigned';
  /** Each lane has its own sockets, so that `control` calls never queue behind data. Default `data`. */
  readonly lane?: 'control' | 'data' | 'feed';
  /** Bytes of the request, and of the response. Default `MAX_SMALL_BYTES`. */
  readonly maxBytes?: number;
  /** For the response, or the beginning of a stream. Default 30 s. */
  readonly deadlineMs?: number;
}

/** One request, one response. */
export interface Call<Q, R> extends Required<CallOptions> {
  readonly request: Shape<Q>;
  readonly response: Shape<R>;
}

/** One request, then frames for as long as the reader takes them. */
export interface StreamCall<Q> extends Required<CallOptions> {
  readonly request: Shape<Q>;
  /** Of the frames that are not batches. Transports pass frames on as they are, so these shapes have no levels. */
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

/** Names the calls of a service. */
export function service<T extends CallTable>(prefix: string, calls: T): T {
  const named = Object.entries(calls).map(([key, one]) => [
    key,
    { ...one, name: one.name || `${prefix}.${key}` },
  ]);
  return Object.fromEntries(named) as T;
}
