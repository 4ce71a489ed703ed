/** The one queue of a simulated process. Time passes only from one task to the next. */

/** Running a task takes this long, so that work which only yields still lets timers become due. */
const TASK_MS = 0.01;
/** So does reading the clock, which ends the loops that run until a deadline. */
const READING_MS = 0.001;

const realSetImmediate = setImmediate;

/** Work that is due at a time. */
export interface Task {
  readonly dueMs: number;
  /** Orders the tasks of the same time. */
  readonly number: number;
  /** Undefined once it is cancelled. */
  run: (() => void) | undefined;
}

const isBefore = (a: Task, b: Task): boolean => (a.dueMs - b.dueMs || a.number - b.number) < 0;

/** Runs tasks in the order of their times, each in a turn of the real event loop, so that its promises settle first. */
export class TaskQueue {
  /** The time since the start, and the part of it in which no task was due. */
  nowMs = 0;
  idleMs = 0;
  tasksRun = 0;
  /** A binary heap. Cancelled tasks stay until they are due. */
  readonly #heap: Task[] = [];
  #tasksAdded = 0;
  #state: 'running' | 'held' | 'ended' = 'running';

  constructor() {
    realSetImmediate(this.#turn);
  }

  readClock(): number {
    return (this.nowMs += READING_MS);
  }

  after(delayMs: number, run: () => void): Task {
    return this.at(this.nowMs + delayMs, run);
  }

  at(dueMs: number, run: () => void): Task {
    const task = { dueMs, number: this.#tasksAdded++, run };
    const heap = this.#heap;
    let at = heap.length;
    for (; at > 0 && isBefore(task, heap[(at - 1) >> 1]!); at = (at - 1) >> 1)
      heap[at] = heap[(at - 1) >> 1]!;
    heap[at] = task;
    return task;
  }

  /** Runs work that takes real time, such as reading a real file, while no other task runs. */
  alone<T>(work: () => Promise<T>): Promise<T> {
    const resume = (): void => {
      if (this.#state === 'held') this.#state = 'running';
      this.#turn();
    };
    return new Promise((resolve, reject) => {
      this.after(0, () => {
        this.#state = 'held';
        void work()
          .then(resolve, reject)
          .finally(() => realSetImmediate(resume));
      });
    });
  }

  /** No further task runs. */
  end(): void {
    this.#state = 'ended';
  }

  readonly #turn = (): void => {
    if (this.#state !== 'running') return;
    let task = this.#takeFirst();
    while (task.run === undefined) task = this.#takeFirst();
    this.idleMs += Math.max(0, task.dueMs - this.nowMs);
    this.nowMs = Math.max(this.nowMs, task.dueMs) + TASK_MS;
    this.tasksRun++;
    try {
      task.run();
    } finally {
      // Under Vitest, the process outlives an uncaught error.
      if (this.#state === 'running') realSetImmediate(this.#turn);
    }
  };

  #takeFirst(): Task {
    const heap = this.#heap;
    const first = heap[0];
    if (first === undefined) throw new Error('no task is left, so the simulation would hang');
    const last = heap.pop()!;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!isBefore(heap[child]!, last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    if (heap.length > 0) heap[at] = last;
    return first;
  }
}
