/** The messages of one subscription over `/rest/subscribe`. When its dnode fails, it resumes on another. */
import { request, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, TaosError } from '@tdnode/common';
import type { Connection } from '../job.ts';
import { restAddress } from '../run/rest-transport.ts';
import { parseMessage, type FeedMessage } from './feed-message.ts';

/** The query, start position and dnodes of a subscription. */
export interface FeedRequest {
  /** The serverPorts of the dnodes, in the order in which they are tried. */
  readonly endPoints: readonly string[];
  readonly connection: Connection;
  readonly database: string;
  readonly sql: string;
  /** Undefined: begin after the newest row. */
  readonly token: string | undefined;
  /** Ends the messages without an error. */
  readonly signal: AbortSignal;
}

type Delivery = Exclude<FeedMessage, { readonly type: 'failure' }>;

/** Consecutive attempts per dnode before giving up. A running subscription outlasts a restart of a minute. */
const ROUNDS = { starting: 20, running: 240 } as const;
const PAUSE_MS = 250;
/** The server sends something every 5 s. */
const SILENCE_MS = 30_000;

/** Throws TaosError if the server refuses or ends the subscription, or if no dnode responds. */
export async function* feedMessages(feed: FeedRequest): AsyncGenerator<Delivery> {
  const { endPoints, signal } = feed;
  let { token } = feed;
  let failures = 0;
  let rounds: number = ROUNDS.starting;
  for (let attempt = 0; !signal.aborted; attempt++) {
    try {
      const response = await open(endPoints[attempt % endPoints.length]!, { ...feed, token });
      for await (const message of messagesOf(response)) {
        failures = 0;
        rounds = ROUNDS.running;
        token = message.token;
        yield message;
      }
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof TaosError && error.code !== ErrorCode.APP_NOT_READY) throw error;
      if (++failures === rounds * endPoints.length)
        throw new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, {
          detail: `no dnode serves /rest/subscribe: ${String(error)}`,
        });
      await sleep(PAUSE_MS);
    }
  }
}

async function* messagesOf(response: IncomingMessage): AsyncGenerator<Delivery> {
  try {
    for await (const line of createInterface({ input: response })) {
      const message = parseMessage(line);
      if (message.type === 'failure') throw errorOf(message);
      yield message;
    }
  } finally {
    response.destroy();
  }
}

async function open(
  endPoint: string,
  { connection, database, sql, token, signal }: FeedRequest,
): Promise<IncomingMessage> {
  const resume = token === undefined ? '' : `&resume=${encodeURIComponent(token)}`;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const call = request({
      ...restAddress(endPoint),
      path: `/rest/subscribe/${encodeURIComponent(database)}?dialect=2&time=epoch${resume}`,
      method: 'POST',
      auth: `${connection.user}:${connection.password}`,
      agent: false,
      timeout: SILENCE_MS,
      signal,
    });
    call.on('timeout', () => call.destroy(new Error(`${endPoint} is silent`)));
    call.on('response', resolve).on('error', reject).end(sql);
  });
  if (response.statusCode === 200) return response;
  const body = Buffer.concat((await response.toArray()) as Buffer[]).toString();
  const { code, desc } = JSON.parse(body) as { readonly code: number; readonly desc: string };
  throw errorOf({ code, desc, detail: response.headers['x-taos-detail']?.toString() });
}

function errorOf({
  code,
  desc,
  detail,
}: {
  readonly code: number;
  readonly desc: string;
  readonly detail?: string | undefined;
}): TaosError {
  return new TaosError(code, desc, detail === undefined ? {} : { detail });
}
