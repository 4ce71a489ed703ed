/**
 * The wire forms of the level 36 calls while a cluster is at the base level, where three untyped
 * calls carry them. Only this folder uses those, and it can be deleted once no supported upgrade
 * starts from release 0.2.0.
 */
import { f64, optional, requireRepresentable, struct } from '@tdnode/codec';
import { assert, type VgId } from '@tdnode/common';
import { call, service, stream, type AnyCall, type Call, type CallTable } from '../call.ts';
import { Level } from '../levels.ts';
import { MAX_LARGE_BYTES } from '../limits.ts';
import {
  serve,
  type CallClient,
  type CallLimits,
  type CallServer,
  type RequestOf,
  type ResponseStream,
} from '../service.ts';
import { readerCalls, type FeedService } from '../services/feed.ts';
import { imageCalls, type ImageService } from '../services/images.ts';
import {
  vnodeCalls,
  type FlushProgress,
  type QueryRequest,
  type VnodeService,
} from '../services/vnode.ts';
import { vgId } from '../values.ts';
import { plainObject } from './plain-data.ts';

/** The calls of release 0.2.0 that level 36 replaces. */
export const untypedCalls = service('', {
  /** Also carries a feed read, a digest or a flush, depending on the fragment's `kind`. */
  query: stream({
    name: 'vnode.query',
    request: struct({ vgId, fragment: plainObject, atLeast: optional(f64) }),
    isIdempotent: true,
  }),
  /** The message is `{ operation, request }`, and the response `{ value }`. */
  image: call({
    name: 'dnode.image',
    request: struct({ vgId, message: plainObject }),
    response: plainObject,
    isIdempotent: false,
    maxBytes: MAX_LARGE_BYTES,
    deadlineMs: 300_000,
  }),
  /** Uses the same message format as `image`. */
  feed: call({
    name: 'mnode.feed',
    request: plainObject,
    response: plainObject,
    isIdempotent: true,
    maxBytes: MAX_LARGE_BYTES,
  }),
});

function operationsOf(calls: CallTable): ReadonlyMap<AnyCall, string> {
  const replacing = Object.entries(calls).filter(([, one]) => one.since === Level.declaredCalls);
  return new Map(replacing.map(([key, one]) => [one, key]));
}

const vnodeOperations = operationsOf(vnodeCalls);
const { digestSeed: _, ...releasedImageCalls } = imageCalls;
const imageOperations = operationsOf(releasedImageCalls);
const feedOperations = operationsOf(readerCalls);

/** The calls that have a form at the base level. That form includes their field names. */
export const callsWithFallback: ReadonlySet<AnyCall> = new Set(
  [vnodeOperations, imageOperations, feedOperations].flatMap((calls) => [...calls.keys()]),
);

/** A client that uses the forms of release 0.2.0 while `level` is below 36. */
export function withFallbacks(client: CallClient, level: () => number): CallClient {
  const needsFallback = (one: AnyCall): boolean =>
    level() < Level.declaredCalls && callsWithFallback.has(one);
  return {
    call: <Q, R>(endPoint: string, one: Call<Q, R>, request: Q, limits?: CallLimits) =>
      needsFallback(one)
        ? (callUntyped(client, endPoint, one, request, limits) as Promise<R>)
        : client.call(endPoint, one, request, limits),
    stream: (endPoint, one, request) =>
      needsFallback(one)
        ? openAsQuery(client, endPoint, one, request)
        : client.stream(endPoint, one, request),
  };
}

async function callUntyped(
  client: CallClient,
  endPoint: string,
  one: AnyCall,
  request: unknown,
  limits: CallLimits | undefined,
): Promise<unknown> {
  if (one === vnodeCalls.flush) {
    for await (const frame of openAsQuery(client, endPoint, one, request))
      return decodeProgress(frame);
    assert(false, 'the response to a flush has a frame');
  }
  requireRepresentable(one.request, request, Level.base);
  const operation = imageOperations.get(one);
  const response = await (operation === undefined
    ? client.call(
        endPoint,
        untypedCalls.feed,
        { operation: feedOperations.get(one), request },
        limits,
      )
    : client.call(
        endPoint,
        untypedCalls.image,
        { vgId: (request as { readonly vgId: VgId }).vgId, message: { operation, request } },
        limits,
      ));
  return (response as { readonly value: unknown }).value;
}

function openAsQuery(
  client: CallClient,
  endPoint: string,
  one: AnyCall,
  request: unknown,
): ResponseStream {
  requireRepresentable(one.request, request, Level.base);
  const {
    vgId: id,
    atLeast,
    owner: _owner,
    ...rest
  } = request as QueryRequest & { readonly version?: number };
  const kind = vnodeOperations.get(one);
  const fragment =
    kind === 'query' ? { ...rest.fragment, lastSplit: rest.lastSplit } : { kind, ...rest };
  const floor = rest.version ?? atLeast;
  return client.stream(
    endPoint,
    { ...untypedCalls.query, lane: one.lane },
    { vgId: id, fragment, ...(floor === undefined ? {} : { atLeast: floor }) },
  );
}

interface Operation {
  readonly operation: string;
  readonly request: object;
}

/** Serves the untyped calls, which upgraded dnodes also send until they learn of level 36. */
export function serveFallbacks(
  server: CallServer,
  services: {
    readonly vnodes: VnodeService;
    readonly images: ImageService;
    readonly feed: FeedService;
  },
): void {
  const { vnodes, images, feed } = services;
  serve(server, untypedCalls, {
    query: (request) => runUntypedQuery(vnodes, request),
    image: async ({ vgId: id, message }) => {
      const { operation, request } = message as Operation;
      const run = images[operation as keyof ImageService];
      return { value: await run({ ...request, vgId: id } as never) };
    },
    feed: async (message) => {
      const { operation, request } = message as Operation;
      return { value: await feed[operation as keyof FeedService](request as never) };
    },
  });
}

function runUntypedQuery(
  vnodes: VnodeService,
  { fragment, ...target }: RequestOf<typeof untypedCalls.query>,
): ResponseStream {
  const { kind, lastSplit } = fragment as { readonly kind: string; readonly lastSplit?: number };
  const request = { ...fragment, ...target };
  if (kind === 'feed' || kind === 'digest') return vnodes[kind](request as never);
  if (kind !== 'flush') return vnodes.query({ ...target, fragment, lastSplit } as QueryRequest);
  return {
    cancel: () => {},
    async *[Symbol.asyncIterator]() {
      yield encodeProgress(await vnodes.flush(request as never));
    },
  };
}

/** One byte, 1 if done and otherwise 0. During a compaction, the backlog follows as an f64. */
function encodeProgress(progress: FlushProgress): Uint8Array {
  if (progress.kind !== 'compacting') return Uint8Array.of(progress.kind === 'done' ? 1 : 0);
  const frame = Buffer.alloc(9);
  frame.writeDoubleLE(progress.backlog, 1);
  return frame;
}

function decodeProgress(frame: Uint8Array): FlushProgress {
  if (frame.length < 9) return { kind: frame[0] === 1 ? 'done' : 'flushing' };
  return { kind: 'compacting', backlog: Buffer.from(frame).readDoubleLE(1) };
}
