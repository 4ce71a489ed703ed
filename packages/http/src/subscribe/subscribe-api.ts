/** The route `/rest/subscribe`, and the streams that it has open. Page: docs/connect/subscribe.md. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { loginOf, watchLogin } from '@tdnode/rpc';
import type { DataService } from '@tdnode/coordinator';
import type { FastifyPluginAsync, FastifyReply, FastifyRequest } from 'fastify';
import { sendLive } from '../responses/live-reply.ts';
import { corsHeaders } from '../responses/responses.ts';
import { argumentsOf, withSubpaths } from '../requests/request-url.ts';
import { STALL_TIMEOUT_MS, type RestApiOptions } from '../routes/rest-api.ts';
import { timesOf } from '../results/negotiation.ts';
import { isFromDriver } from '../requests/drivers.ts';
import { sqlParametersOf } from '../requests/sql-parameters.ts';
import { LiveStream } from './live-stream.ts';
import { StreamMessages } from './messages.ts';
import { streamParametersOf, type StreamParameters } from './parameters.ts';

/** Where the rows come from, and how many streams one server keeps open. */
export interface SubscribeOptions {
  readonly feed: Pick<DataService, 'subscribe' | 'dialectOf'>;
  readonly maxStreams: number;
}

/** Its responses have no end, so a stopping server must call `close`. */
export class SubscribeApi {
  readonly #options: RestApiOptions & SubscribeOptions;
  readonly #streams = new Set<LiveStream>();
  #isClosed = false;

  constructor(options: RestApiOptions & SubscribeOptions) {
    this.#options = options;
  }

  readonly plugin: FastifyPluginAsync = async (app) => {
    for (const url of withSubpaths('/rest/subscribe', '/restful/subscribe'))
      app.route({
        method: ['GET', 'POST'],
        url,
        config: { auth: 'restOrUrl' },
        handler: (request, reply) => this.#subscribe(request, reply),
      });
  };

  /** Ends all streams and refuses new ones. */
  close(): void {
    this.#isClosed = true;
    for (const stream of this.#streams) stream.end(stopping());
  }

  async #subscribe(request: FastifyRequest, reply: FastifyReply): Promise<void> {
    const { feed, zone: serverZone, stallTimeoutMs = STALL_TIMEOUT_MS } = this.#options;
    const response = reply.raw;
    const { source, start, form, values } = await this.#parametersOf(request);
    if (response.destroyed) return reply.send();
    const { dialect: chosen, zone } = sqlParametersOf(request.url);
    const [db] = argumentsOf(request.path, 1);
    const stream = this.#admit(request, reply);
    const isDriver = isFromDriver(request.raw);
    const dialect = await feed.dialectOf({ user: request.user, dialect: chosen, isDriver });
    const messages = new StreamMessages(
      request.headers.accept,
      timesOf({ dialect }, { form, zone, serverZone: serverZone() }),
      values,
    );
    const subscription = await feed.subscribe(
      source,
      start,
      reply.sqlContext({ db, dialect, zone }),
    );
    const body = stream.begin(subscription, messages);
    response.setTimeout(stallTimeoutMs, () => response.destroy());
    return sendLive(reply.type(messages.contentType).headers(corsHeaders), body);
  }

  async #parametersOf(request: FastifyRequest): Promise<StreamParameters> {
    const body = (await request.payload.read()).toString();
    const lastEventId = request.headers['last-event-id']?.toString();
    const parameters = streamParametersOf(request.searchParams, body, lastEventId);
    const { source } = parameters;
    const sql = `subscribe ${'sql' in source ? source.sql : `topic ${source.topic}`}`;
    request.server.recordSql?.(request.user, Buffer.from(sql));
    return parameters;
  }

  /** Counts the stream, and checks its login, until its response closes. */
  #admit({ raw, login }: FastifyRequest, { raw: response }: FastifyReply): LiveStream {
    const { service, logger, maxStreams } = this.#options;
    if (this.#isClosed) throw stopping();
    if (this.#streams.size >= maxStreams)
      throw new TaosError(ErrorCode.HTTP_SESSION_FULL, 'too many subscriptions are open', {
        detail: `this HTTP thread serves ${maxStreams} at most; close one, or use another dnode`,
      });
    const stream = new LiveStream(response, logger);
    const stopWatching = watchLogin(
      () => service.authenticate(login!.user, login!.password, loginOf(raw)),
      (refusal) => stream.end(refusal),
    );
    this.#streams.add(stream);
    response.once('close', () => {
      stopWatching();
      this.#streams.delete(stream);
    });
    return stream;
  }
}

function stopping(): TaosError {
  return new TaosError(ErrorCode.APP_NOT_READY, undefined, { detail: 'this dnode is stopping' });
}
