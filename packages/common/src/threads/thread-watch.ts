import { isMainThread } from 'node:worker_threads';

/** Work that blocks its thread for at least this long is reported. */
export const STALL_MS = 25;

/**
 * The thread's off-CPU time (idle or waiting for a CPU) is read again at the start of a unit of
 * work if the last reading is at least this old.
 */
const READ_MS = 20;

/**
 * The number of a statement's first bytes that are kept as the name of the work. They are copied,
 * because the request's buffer is freed or reused before the work ends.
 */
const NAME_BYTES = 1024;

/** A statement as a string or bytes, or a parenthesized description of other work. */
export type WorkName = string | Uint8Array;

/** One unit of work that blocked its thread. */
export interface ThreadStall {
  readonly thread: 'main' | 'engine' | 'http';
  readonly ms: number;
  /** The name of the work that caused the stall; empty if the work was not named. */
  readonly by: WorkName;
}

/**
 * Tracks what a thread is working on, so that a stall can be attributed to its cause. Each `begin`
 * ends the previous unit of work, and `idle` ends the last one.
 */
export class ThreadWatch {
  readonly #thread: ThreadStall['thread'];
  /** The name of the current work, or undefined if the name is in `#bytes`. */
  #text: string | undefined = '';
  readonly #bytes = new Uint8Array(NAME_BYTES);
  #byteCount = 0;
  #since = 0;
  #onStall: (stall: ThreadStall) => void = () => undefined;
  #offCpuMs: () => number = () => 0;
  #offCpuBeforeMs = 0;
  #offCpuReadAt = 0;

  constructor(thread: ThreadStall['thread']) {
    this.#thread = thread;
  }

  /** The name of the current work. */
  get current(): WorkName {
    return this.#text ?? this.#bytes.slice(0, this.#byteCount);
  }

  /** Like `current`, but empty for a name that was given as bytes. */
  get currentText(): string {
    return this.#text ?? '';
  }

  /**
   * Calls `onStall` for work that takes `STALL_MS` or more. `offCpuMs` returns the total time that
   * the thread has been idle or waiting for a CPU; such time does not count as work. On a busy
   * thread, `offCpuMs` is called about 50 times a second.
   */
  listen(onStall: (stall: ThreadStall) => void, offCpuMs: () => number): void {
    this.#onStall = onStall;
    this.#offCpuMs = offCpuMs;
  }

  /** Forwards a stall that another thread has reported. */
  report(stall: ThreadStall): void {
    this.#onStall(stall);
  }

  /** Marks the start or resumption of a unit of work at `now` (monotonic ms). */
  begin(work: WorkName, now: number): void {
    if (now - this.#since >= STALL_MS) this.#end(now);
    if (now - this.#offCpuReadAt >= READ_MS) {
      this.#offCpuReadAt = now;
      this.#offCpuBeforeMs = this.#offCpuMs();
    }
    this.#since = now;
    this.#text = typeof work === 'string' ? work : undefined;
    if (typeof work === 'string') return;
    this.#byteCount = Math.min(work.length, NAME_BYTES);
    this.#bytes.set(work.length > NAME_BYTES ? work.subarray(0, NAME_BYTES) : work);
  }

  /** Marks the end of the current work. */
  idle(now: number): void {
    this.begin('', now);
  }

  #end(now: number): void {
    const ms = now - this.#since - (this.#offCpuMs() - this.#offCpuBeforeMs);
    if (this.#since > 0 && ms >= STALL_MS)
      this.#onStall({ thread: this.#thread, ms, by: this.current });
  }
}

/** The watch of the thread that this code runs in. */
export const threadWatch = new ThreadWatch(isMainThread ? 'main' : 'engine');

/** The number of a statement's first characters that are passed to other threads. */
const NAME_CHARACTERS = 200;

/**
 * Returns the start of the current statement, or an empty string, to label work that another thread
 * does for it.
 */
export function nameOfWork(): string {
  return threadWatch.currentText.slice(0, NAME_CHARACTERS);
}
