/**
 * One connection to `/rest/tmq`: its login, its subscription, and the dispatch of its requests
 * (docs/internals/protocols/websocket.md).
 */
import { isDeepStrictEqual } from 'node:util';
import { ErrorCode, TaosError } from '@tdnode/common';
import type { WebSocketListener, WebSocketPeer } from '@tdnode/http';
import { logIn, recheckLogin, type Credentials } from '../login.ts';
import {
  ADAPTER_ERROR,
  SERVER_VERSION,
  textFailureOf,
  readText,
  textResponse,
  type Members,
  type TextMessage,
} from '../messages.ts';
import { RequestQueue } from '../request-queue.ts';
import type { SocketServices } from '../session.ts';
import { integerOf, optionalIntegerOf } from './arguments.ts';
import {
  fetchBlockResponse,
  fetchRawDataFailure,
  fetchRawDataResponse,
  fetchRawResponse,
  type ResponseHeader,
} from './binary-responses.ts';
import { Delivery } from './delivery.ts';
import { OFFSET_ACTIONS } from './offset-actions.ts';
import type { PolledMessage } from './polled-message.ts';
import { subscribeOptionsOf, type SubscribeOptions } from './subscribe-options.ts';

/** How often a waiting poll rechecks the login and looks for requests behind it, ms. */
const POLL_STEP_MS = 250;
/** The `message_type` of rows. */
const DATA_MESSAGE = 1;

interface Client {
  readonly credentials: Credentials;
  readonly options: SubscribeOptions;
}

/** Responds to the requests of one connection in their order. */
export class TmqSession implements WebSocketListener {
  readonly #peer: WebSocketPeer;
  readonly #services: SocketServices;
  readonly #requests = new RequestQueue();
  /** From the last `subscribe` whose login was accepted. */
  #client: Client | undefined;
  #delivery: Delivery | undefined;
  #lastMessageId = 0;

  constructor(peer: WebSocketPeer, services: SocketServices) {
    this.#peer = peer;
    this.#services = services;
  }

  message(data: string | Uint8Array): Promise<void> {
    return this.#requests.add(async () => {
      const request = typeof data === 'string' ? readText(data) : undefined;
      if (request === undefined) this.#peer.close(1007, 'expected a JSON object with an action');
      else await this.#peer.send(await this.#respond(request));
    });
  }

  closed(): void {
    this.#requests.close();
    void this.#takeDelivery()?.abandon();
  }

  async #respond(request: TextMessage): Promise<string | Uint8Array> {
    const { action, requestId, args } = request;
    const { clock } = this.#services;
    const begun = clock.monotonic();
    const id = args['message_id'];
    const messageId = typeof id === 'number' && Number.isSafeInteger(id) ? id : 0;
    const header = (): ResponseHeader => ({
      requestId,
      messageId,
      elapsedMs: clock.monotonic() - begun,
    });
    try {
      const result = await this.#act(request, header);
      return result instanceof Uint8Array
        ? result
        : textResponse(action, requestId, header().elapsedMs, result);
    } catch (error) {
      const failure = textFailureOf(request, this.#peer.asExpected(error));
      // The Node connector ignores the code of a binary response, and would fetch again forever.
      if (action === 'fetch_raw_data' && this.#client?.options.isNodeConnector !== true)
        return fetchRawDataFailure(header(), failure);
      return textResponse(action, requestId, header().elapsedMs, failure);
    }
  }

  async #act(
    { action, args }: TextMessage,
    header: () => ResponseHeader,
  ): Promise<Members | Uint8Array> {
    if (action === 'version') return { version: SERVER_VERSION };
    if (action === 'subscribe') return this.#subscribe(args);
    await this.#recheckLogin();
    const offsetAction = OFFSET_ACTIONS.get(action);
    if (offsetAction !== undefined) return offsetAction(this.#requireDelivery(), args);
    switch (action) {
      case 'poll':
        return pollResponse(await this.#poll(args));
      case 'fetch_raw_data':
        return this.#polled(args).fetchAll((content) => fetchRawDataResponse(header(), content));
      case 'fetch_raw':
        return this.#polled(args).fetchAll((content) => fetchRawResponse(header(), content));
      case 'fetch':
        return { message_id: args['message_id'], ...this.#polled(args).nextBlock() };
      case 'fetch_block':
        return fetchBlockResponse(header(), this.#polled(args).fetchBlock());
      case 'list_topics':
        return { topics: this.#delivery?.topics ?? [] };
      case 'unsubscribe':
        await this.#takeDelivery()?.finish();
        return {};
      default:
        throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
          detail: `the action ${action} is not supported at /rest/tmq`,
        });
    }
  }

  async #subscribe(args: Members): Promise<Members> {
    const options = subscribeOptionsOf(args);
    const login = options.token === '' ? args : { bearer_token: options.token };
    const credentials = await logIn(this.#peer, login);
    const { user } = credentials;
    const before = this.#client;
    this.#client = { credentials, options };
    const isSame =
      before?.credentials.user === user &&
      isDeepStrictEqual({ ...before.options, token: options.token }, options);
    // The Node connector gives the socket of a closed consumer to a new one, which must begin at the committed offsets.
    if (options.isNodeConnector) await this.#takeDelivery()?.abandon();
    else if (!isSame) await this.#takeDelivery()?.finish();
    if (this.#delivery === undefined && !this.#requests.isClosed) {
      const { clientAddress } = this.#peer;
      const consumer = await this.#services.data.consume(options.consumer, { user, clientAddress });
      this.#delivery = new Delivery(consumer, options.withTableNames, () => ++this.#lastMessageId);
      if (this.#requests.isClosed) await this.#takeDelivery()?.abandon();
    }
    return { version: SERVER_VERSION };
  }

  /**
   * A negative `blocking_time` means no limit. The wait ends early if it would block another
   * request.
   */
  async #poll(args: Members): Promise<PolledMessage | undefined> {
    const { clock } = this.#services;
    const requestedMs = optionalIntegerOf(args, 'blocking_time') ?? 0;
    const seenId = optionalIntegerOf(args, 'message_id');
    const deadline = requestedMs < 0 ? Infinity : clock.monotonic() + requestedMs;
    for (;;) {
      const waitMs = Math.min(deadline - clock.monotonic(), POLL_STEP_MS);
      const message = await this.#requireDelivery().poll(Math.max(waitMs, 0), seenId);
      if (this.#requests.isClosed) return undefined;
      // Also before announcing a message: the Go connector cannot read an error in response to its fetch.
      await this.#recheckLogin();
      if (message !== undefined || this.#requests.hasWaiting || clock.monotonic() >= deadline)
        return message;
    }
  }

  /** A consumer whose login is no longer valid leaves its group, so that others get its vgroups. */
  async #recheckLogin(): Promise<void> {
    if (this.#client === undefined)
      throw new TaosError(ErrorCode.RPC_AUTH_REQUIRED, undefined, {
        detail: 'send subscribe first',
      });
    try {
      await recheckLogin(this.#peer, this.#client.credentials);
    } catch (error) {
      if (error instanceof TaosError && error.code === ErrorCode.RPC_AUTH_FAILURE)
        await this.#takeDelivery()?.abandon();
      throw error;
    }
  }

  #polled(args: Members): PolledMessage {
    return this.#requireDelivery().message(integerOf(args, 'message_id'));
  }

  #requireDelivery(): Delivery {
    if (this.#delivery !== undefined) return this.#delivery;
    throw new TaosError(ADAPTER_ERROR, 'this connection has no subscription: send subscribe first');
  }

  #takeDelivery(): Delivery | undefined {
    const delivery = this.#delivery;
    this.#delivery = undefined;
    return delivery;
  }
}

function pollResponse(message: PolledMessage | undefined): Members {
  const { topic = '', db = '', vgId = 0, offset = 0 } = message?.content ?? {};
  return {
    have_message: message !== undefined,
    topic,
    database: db,
    vgroup_id: vgId,
    message_type: message === undefined ? 0 : DATA_MESSAGE,
    message_id: message?.id ?? 0,
    offset,
  };
}
