import { ErrorCode, type VgId } from '@tdnode/common';
import { NetworkError, type WriteResult } from '@tdnode/contracts';
import { Asked, endedUnder } from './asked.ts';
import { vnodeMethods, type EngineChannel } from './engine-calls.ts';
import { Outbox } from './outbox.ts';
import { nodeScheduler, type EnginePort, type Scheduler } from './port.ts';
import type { FromEngine, ToEngine } from './protocol.ts';

interface Visited extends EngineChannel {
  readonly outbox: Outbox;
  readonly asked: Asked;
}

/**
 * Gives a thread other than the main one, such as an HTTP worker, direct access to this dnode's
 * engines for writes and queries. It does not supervise them: while an engine is down, requests
 * must go through the main thread.
 */
export class VisitedEngines {
  /** Only for vnodes for which `reaches` is true. */
  readonly vnodes = vnodeMethods((vgId) => this.#of(vgId));
  readonly #asker: number;
  readonly #scheduler: Scheduler;
  readonly #engines: (Visited | undefined)[] = [];
  readonly #queueBytes: number | undefined;
  #isFlushing = false;

  /**
   * `requester` is this thread's number, above 0 and below `MAX_REQUESTERS`. For `queueBytes`, see
   * `Outbox`.
   */
  constructor(asker: number, scheduler: Scheduler = nodeScheduler, queueBytes?: number) {
    this.#queueBytes = queueBytes;
    this.#asker = asker;
    this.#scheduler = scheduler;
  }

  /** Sets the connection to one of `count` engines, after its start or restart. */
  connect(engine: number, count: number, port: EnginePort): void {
    this.#engines.length = count;
    const outbox = new Outbox(port, this.#asker, this.#queueBytes);
    const visited = channelTo(port, outbox, new Asked(this.#asker));
    this.#engines[engine] = visited;
    port.listen((message) => receive(visited, message));
    port.onGone((cause) => {
      if (this.#engines[engine] === visited) this.#engines[engine] = undefined;
      const why = `engine ${engine} exited: ${cause.message}`;
      const error = new NetworkError(ErrorCode.VND_APP_ERROR, true, why, cause);
      visited.outbox.fail(error, new NetworkError(ErrorCode.VND_APP_ERROR, false, why, cause));
      visited.asked.fail(error, endedUnder(why, cause));
    });
  }

  /** Whether the vnode's engine is connected. */
  reaches(vgId: VgId): boolean {
    return this.#engines[vgId % this.#engines.length] !== undefined;
  }

  /** Writes rows, like `VnodeService.write`. */
  submit(vgId: VgId, payload: Uint8Array): Promise<WriteResult> {
    const written = this.#of(vgId).outbox.add(vgId, 'submit', payload);
    if (!this.#isFlushing) {
      this.#isFlushing = true;
      this.#scheduler.soon(() => this.#flush());
    }
    return written;
  }

  #of(vgId: VgId): Visited {
    return this.#engines[vgId % this.#engines.length]!;
  }

  #flush(): void {
    this.#isFlushing = false;
    for (const visited of this.#engines) visited?.outbox.flushIfAnswered();
  }
}

/** Builds a channel that sends each request after the writes that preceded it. */
function channelTo(port: EnginePort, outbox: Outbox, asked: Asked): Visited {
  const post = (message: ToEngine): void => {
    outbox.flush();
    port.post(message, []);
  };
  return {
    outbox,
    asked,
    call(method, request) {
      const { question, answer } = asked.call(method, request);
      post(question);
      return answer;
    },
    read(read) {
      const { question, reader } = asked.read(port, read);
      post(question);
      return reader;
    },
  };
}

function receive({ outbox, asked }: Visited, message: FromEngine): void {
  if (message.kind === 'rows' || message.kind === 'reply') asked.receive(message);
  if (message.kind !== 'turn') return;
  for (const answer of message.answers) outbox.settle(answer);
  for (const answer of message.late ?? []) outbox.settleLate(answer);
}
