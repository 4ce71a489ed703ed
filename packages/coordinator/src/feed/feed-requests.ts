/** One-off requests to a vgroup's change feed. */
import { decode } from '@tdnode/codec';
import { ErrorCode, TaosError, assert, type VgId } from '@tdnode/common';
import {
  NetworkError,
  OLDEST_OFFSET,
  RedirectError,
  feedFrame,
  offsetsOf,
  type FeedHead,
  type FeedLayout,
  type FeedOffsets,
  type FeedPosition,
  type FeedRequest,
  type FeedSplit,
  type ResponseStream,
  type VnodeService,
} from '@tdnode/contracts';
import type { FeedStart } from './feed-types.ts';

type Vnodes = Pick<VnodeService, 'feed'>;

/** Errors that clear once a vgroup or the mnode has a leader again. */
const TRANSIENT: ReadonlySet<number> = new Set([
  ErrorCode.APP_NOT_READY,
  ErrorCode.MND_ACTION_IN_PROGRESS,
  ErrorCode.MND_NOT_READY,
  ErrorCode.RPC_MAX_SESSIONS,
  ErrorCode.RPC_NOT_READY,
  ErrorCode.RPC_NETWORK_UNAVAIL,
  ErrorCode.VND_INVALID_VGROUP_ID,
  ErrorCode.VND_IS_BALANCING,
  ErrorCode.VND_IS_CLOSING,
  ErrorCode.VND_IS_DROPPING,
  ErrorCode.VND_NOT_SYNCED,
]);

/** Whether a reader retries after this error instead of reporting it to its client. */
export function isTransient(error: unknown): boolean {
  if (error instanceof NetworkError || error instanceof RedirectError) return true;
  return error instanceof TaosError && TRANSIENT.has(error.code);
}

/** Splits a response into its header and the remaining frames. */
export async function openResponse(
  stream: ResponseStream,
): Promise<{ readonly head: FeedHead; readonly rest: AsyncIterable<Uint8Array> }> {
  const frames = stream[Symbol.asyncIterator]();
  const first = await frames.next();
  if (first.done === true) throw new TaosError(ErrorCode.VND_IS_CLOSING);
  const head = decode(feedFrame, first.value);
  assert(head?.kind === 'head', 'a response of the feed begins with its head');
  return { head, rest: { [Symbol.asyncIterator]: () => frames } };
}

/** Sends a request that selects no rows, and returns the response's header. */
export async function fetchFeedHeader(
  vnodes: Vnodes,
  vgId: number,
  request: Omit<FeedRequest, 'vgId' | 'waitMs'>,
): Promise<FeedHead> {
  const stream = vnodes.feed({ vgId: vgId as VgId, waitMs: 0, ...request });
  try {
    return (await openResponse(stream)).head;
  } finally {
    stream.cancel();
  }
}

/**
 * The vgroups that were split from `parent`, each with the last offset of `parent` whose rows it
 * inherited.
 */
export function splitsOf({ vgroups }: FeedLayout, parent: number): FeedSplit[] {
  const children = vgroups.filter((vgroup) => vgroup.parent === parent);
  return children.map(({ vgId, parentOffset }) => ({ vgId, offset: parentOffset }));
}

/**
 * Returns the range of offsets that a vgroup retains, once all records in its WAL are final. The
 * request also makes the vgroup keep its records from `from` on for a while. Default: from the end.
 */
export function boundsOf(
  vnodes: Vnodes,
  vgId: number,
  splits: readonly FeedSplit[] = [],
  from = Number.MAX_SAFE_INTEGER,
): Promise<FeedHead> {
  return fetchFeedHeader(vnodes, vgId, { selection: { kind: 'bounds' }, from, splits });
}

/** Returns the position at an offset, with the history that this header has issued for it, if any. */
export function positionIn({ next, history }: FeedHead, offset = next): FeedPosition {
  return { offset, history: offset === next ? history : undefined };
}

/**
 * The starting offsets of a new reader. A vgroup in `layout.closed` holds only dropped tables; if
 * `undrop` restores it, it is read from its oldest record.
 */
export async function startOffsets(
  vnodes: Vnodes,
  layout: FeedLayout,
  start: FeedStart,
): Promise<FeedOffsets> {
  const open = await Promise.all(
    layout.vgroups.map(async ({ vgId }) => {
      const from = start === 'earliest' ? OLDEST_OFFSET : undefined;
      const head = await boundsOf(vnodes, vgId, splitsOf(layout, vgId), from);
      return [vgId, positionIn(head, start === 'earliest' ? head.begin : head.end)] as const;
    }),
  );
  return [...offsetsOf(open), ...layout.closed.map((vgId) => [vgId, OLDEST_OFFSET] as const)];
}

/** The error for a reader whose next rows are no longer retained. */
export function rowsLost(detail: string): TaosError {
  return new TaosError(ErrorCode.WAL_SIZE_LIMIT, 'Offset is out of range', {
    detail: `${detail}, so rows were missed. To go on, seek to a retained offset, drop the consumer group, or subscribe without the resume token`,
  });
}
