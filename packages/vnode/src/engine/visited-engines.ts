/**
 * The engines of this dnode as a thread asks them that has not started them: for rows and queries of vnodes that are here, by a way
 * of its own to each engine. It knows nothing of their lives: while an engine is away, the thread that starts it has to be asked.
 */
import { ErrorCode, nameOfWork, type TagValue, type VgId } from '@tdnode/common';
import { NetworkError, type FragmentStream, type WriteResult } from '@tdnode/rpc';
import { Asked, endedUnder } from './asked.ts';
import { Outbox } from './outbox.ts';
import { nodeScheduler, type EnginePort, type Scheduler } from './port.ts';
import type { CallMethod, FromEngine } from './protocol.ts';

interface Visited {
  readonly port: EnginePort;
  readonly outbox: Outbox;
  readonly asked: Asked;
}

/** See the head of this file. */
export class VisitedEngines {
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
    const visited = {
      port,
      outbox: new Outbox(port, this.#asker, this.#queueBytes),
      asked: new Asked(this.#asker),
    };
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

  query(vgId: VgId, fragment: object, atLeast?: number): FragmentStream {
    const { port, outbox, asked } = this.#of(vgId);
    const { question, reader } = asked.query(port, { vgId, fragment, atLeast }, nameOfWork());
    outbox.flush();
    port.post(question, []);
    return reader;
  }

  tids(vgId: VgId, uids: Float64Array): Promise<Uint32Array> {
    return this.#call(vgId, 'tids', uids) as Promise<Uint32Array>;
  }

  tags(vgId: VgId, uid: number): Promise<readonly TagValue[] | undefined> {
    return this.#call(vgId, 'tags', uid) as Promise<readonly TagValue[] | undefined>;
  }

  #call(vgId: VgId, method: CallMethod, argument: unknown): Promise<unknown> {
    const { port, outbox, asked } = this.#of(vgId);
    const { question, answer } = asked.call({ method, vgId, argument });
    outbox.flush();
    port.post(question, []);
    return answer;
  }

  #of(vgId: VgId): Visited {
    return this.#engines[vgId % this.#engines.length]!;
  }

  #flush(): void {
    this.#isFlushing = false;
    for (const visited of this.#engines) visited?.outbox.flushIfAnswered();
  }
}

function receive({ outbox, asked }: Visited, message: FromEngine): void {
  if (message.kind === 'rows' || message.kind === 'reply') asked.receive(message);
  if (message.kind !== 'turn') return;
  for (const answer of message.answers) outbox.settle(answer);
  for (const answer of message.late ?? []) outbox.settleLate(answer);
}
