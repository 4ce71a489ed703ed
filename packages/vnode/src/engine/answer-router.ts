import type { PostFromEngine } from './port.ts';
import { ASKERS, type FlushAnswer, type FromEngine, type LateAnswer } from './protocol.ts';

type Turn = Extract<FromEngine, { kind: 'turn' }>;

/**
 * Routes an engine's responses to the thread that sent the request, which the request id encodes
 * (see `MAX_REQUESTERS`). All other messages go to the main thread.
 */
export class AnswerRouter {
  readonly #main: PostFromEngine;
  readonly #others = new Map<number, PostFromEngine>();

  constructor(main: PostFromEngine) {
    this.#main = main;
  }

  /**
   * Registers a thread that has its own port to the engine. Returns a function that unregisters it.
   */
  add(asker: number, post: PostFromEngine): () => void {
    this.#others.set(asker, post);
    return () => {
      if (this.#others.get(asker) === post) this.#others.delete(asker);
    };
  }

  readonly post: PostFromEngine = (message, transfer) => {
    if (this.#others.size === 0) this.#main(message, transfer);
    else if (message.kind === 'rows') this.#answer(message.stream, message, transfer);
    else if (message.kind === 'reply') this.#answer(message.call, message, transfer);
    else if (message.kind === 'turn') this.#divide(message, transfer);
    else this.#main(message, transfer);
  };

  /** Drops the response if its thread has exited. */
  #answer(number: number, message: FromEngine, transfer: readonly ArrayBuffer[]): void {
    const asker = number % ASKERS;
    if (asker === 0) this.#main(message, transfer);
    else this.#others.get(asker)?.(message, transfer);
  }

  /**
   * Splits a `turn` message: frames and role changes go to the main thread, and write responses to
   * the thread that sent the writes.
   */
  #divide(turn: Turn, transfer: readonly ArrayBuffer[]): void {
    const { late = [], sent = [], roles = [] } = turn;
    const parts = new Map<number, { answers: FlushAnswer[]; late: LateAnswer[] }>();
    const partOf = (flush: number): { answers: FlushAnswer[]; late: LateAnswer[] } => {
      const asker = flush % ASKERS;
      let part = parts.get(asker);
      if (part === undefined) parts.set(asker, (part = { answers: [], late: [] }));
      return part;
    };
    for (const answer of turn.answers) partOf(answer.flush).answers.push(answer);
    for (const answer of late) partOf(answer.flush).late.push(answer);
    const own = parts.get(0);
    if (own !== undefined || sent.length + roles.length > 0) {
      const { answers, late: ownLate } = own ?? { answers: [], late: [] };
      this.#main({ kind: 'turn', answers, late: ownLate, sent, roles }, transfer);
    }
    for (const [asker, part] of parts)
      if (asker > 0) this.#others.get(asker)?.({ kind: 'turn', ...part }, []);
  }
}
