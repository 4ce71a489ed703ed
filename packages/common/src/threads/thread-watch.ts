/**
 * What a thread is at, so that whoever finds that it stood still can name the cause. A piece of work says when it begins, which
 * ends the one before it; `idle` ends the last one.
 */

import { isMainThread } from 'node:worker_threads';

/** Pieces from this length on are told, ms. */
export const HELD_MS = 25;

/** How old a reading of the time outside may be, ms. */
const READ_MS = 20;

/** Bytes of a statement that are kept. They are copied, because the request's buffer is freed or reused before its piece ends. */
const NAME_BYTES = 1024;

/** A statement, as text or bytes, or in parentheses words for other work. */
export type WorkName = string | Uint8Array;

/** One piece of work that held its thread. */
export interface HeldThread {
  readonly thread: 'main' | 'engine' | 'door';
  readonly ms: number;
  /** '': nobody said. */
  readonly by: WorkName;
}

/** See the head of this file. */
export class ThreadWatch {
  readonly #thread: HeldThread['thread'];
  /** Undefined: the name is in `#bytes`. */
  #text: string | undefined = '';
  readonly #bytes = new Uint8Array(NAME_BYTES);
  #byteCount = 0;
  #since = 0;
  #told: (held: HeldThread) => void = () => undefined;
  #outside: () => number = () => 0;
  #outsideBefore = 0;
  #outsideAt = 0;

  constructor(thread: HeldThread['thread']) {
    this.#thread = thread;
  }

  /** What is being worked on. */
  get current(): WorkName {
    return this.#text ?? this.#bytes.slice(0, this.#byteCount);
  }

  /** As `current`, but '' for a name that was given as bytes. */
  get currentText(): string {
    return this.#text ?? '';
  }

  /**
   * `told` hears of pieces of HELD_MS and more. `outside` says how long the thread has been idle or without a core in its life, ms:
   * no piece of work is to blame for that. It is read some fifty times a second.
   */
  listen(told: (held: HeldThread) => void, outside: () => number): void {
    this.#told = told;
    this.#outside = outside;
  }

  /** Passes on what another thread told. */
  tell(held: HeldThread): void {
    this.#told(held);
  }

  /** A piece of work begins, or goes on, `now` (monotonic ms). */
  at(work: WorkName, now: number): void {
    if (now - this.#since >= HELD_MS) this.#end(now);
    if (now - this.#outsideAt >= READ_MS) {
      this.#outsideAt = now;
      this.#outsideBefore = this.#outside();
    }
    this.#since = now;
    this.#text = typeof work === 'string' ? work : undefined;
    if (typeof work === 'string') return;
    this.#byteCount = Math.min(work.length, NAME_BYTES);
    this.#bytes.set(work.length > NAME_BYTES ? work.subarray(0, NAME_BYTES) : work);
  }

  /** Nothing is worked on any more. */
  idle(now: number): void {
    this.at('', now);
  }

  #end(now: number): void {
    const ms = now - this.#since - (this.#outside() - this.#outsideBefore);
    if (this.#since > 0 && ms >= HELD_MS)
      this.#told({ thread: this.#thread, ms, by: this.current });
  }
}

/** The watch of the thread that this code runs in. */
export const threadWatch = new ThreadWatch(isMainThread ? 'main' : 'engine');

/** Characters of a statement that other threads know it by. */
const NAME_CHARACTERS = 200;

/** What this thread is at, for a thread that works for it: the beginning of the statement, or ''. */
export function nameOfWork(): string {
  return threadWatch.currentText.slice(0, NAME_CHARACTERS);
}
