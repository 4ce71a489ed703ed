import type { PostFromEngine } from './port.ts';
import {
  MAX_REQUESTERS,
  type BatchResponse,
  type FromEngine,
  type LateResponse,
} from './protocol.ts';

type Output = Extract<FromEngine, { kind: 'output' }>;

/**
 * Routes an engine's responses to the thread that sent the request, which the request id encodes
 * (see `MAX_REQUESTERS`). All other messages go to the main thread.
 */
export class ResponseRouter {
  readonly #main: PostFromEngine;
  readonly #others = new Map<number, PostFromEngine>();

  constructor(main: PostFromEngine) {
    this.#main = main;
  }

  /**
   * Registers a thread that has its own port to the engine. Returns a function that unregisters it.
   */
  add(requester: number, post: PostFromEngine): () => void {
    this.#others.set(requester, post);
    return () => {
      if (this.#others.get(requester) === post) this.#others.delete(requester);
    };
  }

  readonly post: PostFromEngine = (message, transfer) => {
    if (this.#others.size === 0) this.#main(message, transfer);
    else if (message.kind === 'rows') this.#route(message.stream, message, transfer);
    else if (message.kind === 'reply') this.#route(message.call, message, transfer);
    else if (message.kind === 'output') this.#split(message, transfer);
    else this.#main(message, transfer);
  };

  /**
   * Sends a response to the thread that `requestId` encodes, or drops it if that thread has exited.
   */
  #route(requestId: number, message: FromEngine, transfer: readonly ArrayBuffer[]): void {
    const requester = requestId % MAX_REQUESTERS;
    if (requester === 0) this.#main(message, transfer);
    else this.#others.get(requester)?.(message, transfer);
  }

  /**
   * Splits an `output` message: frames and role changes go to the main thread, and write responses to
   * the thread that sent the writes.
   */
  #split(output: Output, transfer: readonly ArrayBuffer[]): void {
    const { late = [], sent = [], roles = [] } = output;
    // Pass the usual output of a short write on unchanged, so that `flattenResponse` can flatten
    // it.
    if (output.responses.length === 1 && late.length + sent.length + roles.length === 0)
      return this.#route(output.responses[0]![0], output, transfer);
    const parts = new Map<number, { responses: BatchResponse[]; late: LateResponse[] }>();
    const partOf = (batchId: number): { responses: BatchResponse[]; late: LateResponse[] } => {
      const requester = batchId % MAX_REQUESTERS;
      let part = parts.get(requester);
      if (part === undefined) parts.set(requester, (part = { responses: [], late: [] }));
      return part;
    };
    for (const response of output.responses) partOf(response[0]).responses.push(response);
    for (const response of late) partOf(response[0]).late.push(response);
    const own = parts.get(0);
    if (own !== undefined || sent.length + roles.length > 0) {
      const { responses, late: ownLate } = own ?? { responses: [], late: [] };
      this.#main({ kind: 'output', responses, late: ownLate, sent, roles }, transfer);
    }
    for (const [requester, part] of parts)
      if (requester > 0) this.#others.get(requester)?.({ kind: 'output', ...part }, []);
  }
}
