/** Decodes the response of `/rest/subscribe` (docs/connect/subscribe.md). */
import { StringDecoder } from 'node:string_decoder';
import { ErrorCode, TaosError, type Precision, type SqlType } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import type { Reply } from './transport.ts';

/** A message other than `failure`. */
export type FeedMessage = { readonly type: 'start' | 'idle'; readonly token: string } | FeedRows;

/** A message with rows. It has `batch` if `values=batch` was requested, and otherwise `data`. */
export interface FeedRows {
  readonly type: 'rows';
  readonly token: string;
  readonly source: string;
  readonly precision: Precision;
  readonly column_meta: readonly (readonly [name: string, type: SqlType, bytes: number])[];
  readonly batch?: string;
  readonly data?: readonly (readonly unknown[])[];
}

interface FeedFailure {
  readonly type: 'failure';
  readonly code: number;
  readonly desc: string;
  readonly detail?: string;
}

/** Yields the message of each complete line. A feed has no regular end, so it ends by throwing. */
export async function* readFeed(
  { chunks }: Reply,
  parse: (line: string) => unknown = JSON.parse,
): AsyncGenerator<FeedMessage, void> {
  const decoder = new StringDecoder();
  let unfinished = '';
  for await (const chunk of chunks) {
    const lines = decoder.write(chunk).split('\n');
    lines[0] = unfinished + lines[0]!;
    unfinished = lines.pop()!;
    for (const line of lines) {
      const message = parse(line) as FeedMessage | FeedFailure;
      if (message.type === 'failure') throw new TaosError(message.code, message.desc, message);
      yield message;
    }
  }
  throw new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, true, 'the subscription was cut off');
}
