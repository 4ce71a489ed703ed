import { ErrorCode, systemClock, type VgId } from '@tdnode/common';
import { NetworkError, type VnodeService } from '@tdnode/contracts';
import { PendingRequests, engineExitError } from './pending-requests.ts';
import { vnodeMethods, type EngineChannel } from './engine-calls.ts';
import { Outbox } from './outbox.ts';
import { nodeScheduler, type EnginePort, type Scheduler } from './port.ts';
import type { FromEngine, ToEngine } from './protocol.ts';

interface EngineConnection extends EngineChannel {
  readonly outbox: Outbox;
  readonly pending: PendingRequests;
}

/**
 * Gives a thread other than the main one, such as an HTTP worker, direct access to this dnode's
 * engines for writes and queries. It does not supervise them: while an engine is down, requests
 * must go through the main thread.
 */
export class DirectEngineClient {
  /** Use them only for vnodes for which `reaches` is true. */
  readonly vnodes: VnodeService = {
    ...vnodeMethods((vgId) => this.#of(vgId)),
    write: (vgId, kind, payload) => {
      const { outbox } = this.#of(vgId);
      const written = outbox.add(vgId, kind, payload);
      outbox.sendSoon();
      return written;
    },
  };
  readonly #requester: number;
  readonly #scheduler: Scheduler;
  readonly #engines: (EngineConnection | undefined)[] = [];
  readonly #queueBytes: number | undefined;

  /**
   * `requester` is this thread's number, above 0 and below `MAX_REQUESTERS`. `queueBytes` limits
   * the bytes of writes queued for each engine; beyond it, writes are rejected.
   */
  constructor(requester: number, scheduler: Scheduler = nodeScheduler, queueBytes?: number) {
    this.#queueBytes = queueBytes;
    this.#requester = requester;
    this.#scheduler = scheduler;
  }

  /**
   * Sets the connection to the engine with index `engine`, after its start or restart. `count` is
   * the number of engines.
   */
  connect(engine: number, count: number, port: EnginePort): void {
    this.#engines.length = count;
    const outbox = new Outbox(port, {
      clock: systemClock,
      scheduler: this.#scheduler,
      requester: this.#requester,
      queueBytes: this.#queueBytes,
    });
    const connection = channelTo(port, outbox, new PendingRequests(this.#requester));
    this.#engines[engine] = connection;
    port.listen((message) => receive(connection, message));
    port.onExit((cause) => {
      if (this.#engines[engine] === connection) this.#engines[engine] = undefined;
      const why = `engine ${engine} exited: ${cause.message}`;
      const error = new NetworkError(ErrorCode.VND_APP_ERROR, true, why, cause);
      connection.outbox.fail(error, new NetworkError(ErrorCode.VND_APP_ERROR, false, why, cause));
      connection.pending.fail(error, engineExitError(why, cause));
    });
  }

  /** Whether the vnode's engine is connected. */
  reaches(vgId: VgId): boolean {
    return this.#engines[vgId % this.#engines.length] !== undefined;
  }

  #of(vgId: VgId): EngineConnection {
    return this.#engines[vgId % this.#engines.length]!;
  }
}

/** Builds a channel that sends each request after the writes that preceded it. */
function channelTo(port: EnginePort, outbox: Outbox, pending: PendingRequests): EngineConnection {
  const post = (message: ToEngine): void => {
    outbox.send();
    port.post(message, []);
  };
  return {
    outbox,
    pending,
    call(method, request) {
      const { message, response } = pending.call(method, request);
      post(message);
      return response;
    },
    read(read) {
      const { message, reader } = pending.read(port, read);
      post(message);
      return reader;
    },
  };
}

function receive({ outbox, pending }: EngineConnection, message: FromEngine): void {
  if (message.kind === 'rows' || message.kind === 'reply') pending.receive(message);
  if (message.kind === 'output') outbox.settle(message.responses, message.late);
}
