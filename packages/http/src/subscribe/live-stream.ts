/** One open response of `/rest/subscribe`, from its subscription to its last message. */
import type { ServerResponse } from 'node:http';
import { ErrorCode, describeUnexpected, type Logger, type TaosError } from '@tdnode/common';
import type { Subscription } from '@tdnode/coordinator';
import { asTaosError } from '../responses/responses.ts';
import type { StreamMessages } from './messages.ts';

/** Time without rows after which a keep-alive message is sent. */
const IDLE_MS = 5000;
/** How long the client of an ended stream may take to read the rest. */
const END_GRACE_MS = 2000;

/** Closes its subscription when the response closes. */
export class LiveStream {
  readonly #response: ServerResponse;
  readonly #logger: Logger;
  #subscription: Subscription | undefined;
  #failure: TaosError | undefined;
  #grace: NodeJS.Timeout | undefined;

  constructor(response: ServerResponse, logger: Logger) {
    this.#response = response;
    this.#logger = logger;
    // With those of fastify, a stream has more than the ten listeners at which Node.js warns.
    response.setMaxListeners(20);
    response.once('close', () => {
      clearTimeout(this.#grace);
      this.#subscription?.close();
    });
  }

  /** Takes over a subscription and returns the response body. Throws if the stream was ended while that was being opened. */
  begin(subscription: Subscription, messages: StreamMessages): AsyncIterable<string | Uint8Array> {
    this.#subscription = subscription;
    if (this.#failure !== undefined || this.#response.destroyed) subscription.close();
    if (this.#failure !== undefined) throw this.#failure;
    return this.#body(subscription, messages);
  }

  /** Sends `failure` as the last message, and disconnects a client that does not read it. */
  end(failure: TaosError): void {
    if (this.#failure !== undefined || this.#response.destroyed) return;
    this.#failure = failure;
    this.#subscription?.close();
    this.#grace = setTimeout(() => this.#response.destroy(), END_GRACE_MS).unref();
  }

  /** The next poll waits until the client has taken the previous message. */
  async *#body(
    subscription: Subscription,
    messages: StreamMessages,
  ): AsyncGenerator<string | Uint8Array> {
    yield messages.start(subscription);
    while (this.#failure === undefined && !this.#response.destroyed) {
      const message = await subscription.poll(IDLE_MS).catch((error: unknown) => this.#fail(error));
      if (message !== undefined) yield* messages.rows(message, subscription.token);
      else if (this.#failure === undefined) yield messages.idle(subscription.token);
    }
    if (this.#failure !== undefined) yield messages.failure(this.#failure);
  }

  #fail(thrown: unknown): undefined {
    const error = asTaosError(thrown);
    if (error.code === ErrorCode.RPC_APP_ERROR)
      this.#logger.error(
        'HTP',
        `a subscription failed unexpectedly: ${describeUnexpected(thrown)}`,
      );
    this.end(error);
    return undefined;
  }
}
