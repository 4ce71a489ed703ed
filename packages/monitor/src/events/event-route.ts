/** `GET /events`: the cluster as it changes, a line of JSON a change. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { WebRoute } from '@tdnode/http';

/** Where the lines come from: `ClusterWatch`, or another thread's. */
export interface EventSource {
  /** Whether no more consoles may look. */
  readonly isFull: boolean;
  follow(user: string, signal: AbortSignal): AsyncIterable<string>;
}

/** See docs/protocol/events.md. */
export function eventRoute(watch: EventSource): WebRoute {
  return {
    methods: ['GET'],
    paths: ['/events'],
    auth: 'rest',
    handle: async (request) => {
      demandRoom(watch);
      return {
        status: 200,
        headers: { 'Content-Type': 'application/x-ndjson', 'Cache-Control': 'no-store' },
        body: watch.follow(request.user, request.signal),
      };
    },
  };
}

/** Throws TaosError when too many look already. */
export function demandRoom({ isFull }: Pick<EventSource, 'isFull'>): void {
  if (isFull) throw new TaosError(ErrorCode.HTTP_SESSION_FULL, 'too many consoles are connected');
}
