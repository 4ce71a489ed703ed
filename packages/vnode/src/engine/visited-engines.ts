/**
 * The engines of this dnode as a thread asks them that has not started them: for rows and queries of vnodes that are here, by a way
 * of its own to each engine. It knows nothing of their lives: while an engine is away, the thread that starts it has to be asked.
 */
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

/** See the head of this file. */
export class VisitedEngines {
  /** For vnodes whose engine it `reaches`. */
  readonly vnodes = vnodeMethods((vgId) => this.#of(vgId));
  readonly #asker: number;
  readonly #scheduler: Scheduler;
  readonly #engines: (Visited | undefined)[] = [];
  readonly #queueBytes: number | undefined;
  #isFlushing = false;

  /** `asker`: this thread's number, above 0 and below `ASKERS`. `queueBytes`: see `Outbox`. */
  constructor(asker: number, scheduler: Scheduler = nodeScheduler, queueBytes?: number) {
    this.#queueBytes = queueBytes;
    this.#asker = asker;
    this.#scheduler = scheduler;
  }

  /** There is a way to an engine, one of `count`: of its first life, or of a new one. */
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

  /** Whether a vnode's engine can be asked now. */
  reaches(vgId: VgId): boolean {
    return this.#engines[vgId % this.#engines.length] !== undefined;
  }

  /** Writes rows, as `VnodeService.write`. */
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

/** Each request leaves after the writes that came before it. */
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
