/**
 * The calls that an engine serves: those of vnodes, those that copy a vgroup as an image (a
 * snapshot plus the WAL after it), and a few that are local to a dnode. Requests are cloned, not
 * encoded.
 */
import type { VgId } from '@tdnode/common';
import {
  implement,
  isStream,
  vnodeCalls,
  type ImageService,
  type MemberChange,
  type QueryRequest,
  type ResponseStream,
  type Service,
  type VnodeConfig,
  type VnodeService,
  type VnodeStats,
} from '@tdnode/contracts';
import { packFragment, type PackedFragment } from '../packed-fragment.ts';
import type { WireError } from './wire-error.ts';

type VnodeMethods = Service<typeof vnodeCalls>;
type StreamMethod = {
  [K in keyof VnodeMethods]: ReturnType<VnodeMethods[K]> extends ResponseStream ? K : never;
}[keyof VnodeMethods];

/** See stats-changes.ts. A restarted engine has sent nothing yet, so it lists all as changed. */
export interface StatsChanges {
  readonly unchanged: VgId[];
  readonly changed: Map<VgId, VnodeStats>;
  readonly failed: Map<VgId, WireError>;
}

/** The calls that have a single response. */
export interface EngineCalls extends Omit<VnodeMethods, StreamMethod>, ImageService {
  create(request: { readonly config: VnodeConfig; readonly incarnation: number }): Promise<void>;
  alter(config: VnodeConfig): Promise<void>;
  drop(request: { readonly vgId: VgId }): Promise<void>;
  changeMembers(request: { readonly vgId: VgId; readonly change: MemberChange }): Promise<void>;
  retire(request: { readonly vgId: VgId }): Promise<number>;
  flushNow(request: { readonly vgId: VgId }): Promise<void>;
  statsChanges(request: undefined): Promise<StatsChanges>;
  handOver(request: undefined): Promise<void>;
  ping(request: undefined): Promise<void>;
  close(request: undefined): Promise<void>;
}

export type EngineMethod = keyof EngineCalls;
export type EngineRequest<K extends EngineMethod> = Parameters<EngineCalls[K]>[0];
export type EngineResponse<K extends EngineMethod> = Awaited<ReturnType<EngineCalls[K]>>;

/**
 * The implementations of `EngineCalls`. If a handler returns synchronously, its reply is sent
 * before the engine processes the next message.
 */
export type EngineHandlers<Methods extends EngineMethod = EngineMethod> = {
  readonly [K in Methods]: (
    request: EngineRequest<K>,
  ) => EngineResponse<K> | Promise<EngineResponse<K>>;
};

/**
 * A query as an engine receives it: its fragment may be in the form that `packFragment` returns.
 */
export interface PackedQuery extends Omit<QueryRequest, 'fragment'> {
  readonly fragment: QueryRequest['fragment'] | PackedFragment;
}

/** The calls whose response is a stream. */
export type EngineRead = {
  [K in StreamMethod]: {
    readonly method: K;
    readonly request: K extends 'query' ? PackedQuery : Parameters<VnodeMethods[K]>[0];
  };
}[StreamMethod];

/** Sends calls and reads to one engine. */
export interface EngineChannel {
  call<K extends EngineMethod>(method: K, request: EngineRequest<K>): Promise<EngineResponse<K>>;
  read(read: EngineRead): ResponseStream;
}

/** Implements the vnode calls by sending each to the engine that owns its vgroup. */
export function vnodeMethods(
  channelOf: (vgId: VgId) => EngineChannel,
): Omit<VnodeService, 'write'> {
  return {
    ...implement(vnodeCalls, (call, method) =>
      isStream(call)
        ? (request) => channelOf(request.vgId).read({ method, request } as EngineRead)
        : (request) => channelOf(request.vgId).call(method as EngineMethod, request),
    ),
    query: (request) =>
      channelOf(request.vgId).read({
        method: 'query',
        request: { ...request, fragment: packFragment(request.fragment) },
      }),
  };
}
