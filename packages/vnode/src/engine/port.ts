/**
 * Interfaces between the main thread, an engine and the event loop, so that tests can replace
 * threads and timers.
 */
import type { MessagePort } from 'node:worker_threads';
import type { FromEngine, ToEngine } from './protocol.ts';

/** A client's connection to an engine. */
export interface EnginePort {
  post(message: ToEngine, transfer: readonly (ArrayBuffer | MessagePort)[]): void;
  /** Calls `receive` with every message from the engine. */
  listen(receive: (message: FromEngine) => void): void;
  /**
   * Calls `callback` once after the engine has exited unexpectedly and can no longer touch any
   * file.
   */
  onExit(callback: (error: Error) => void): void;
  /** Terminates the engine, which must have been closed. */
  terminate(): Promise<void>;
}

/** Starts or restarts an engine. `dnodeId` is undefined if it is not known yet. */
export type StartEngine = (dnodeId: number | undefined) => EnginePort;

/** Sends a message from an engine to its client. */
export type PostFromEngine = (message: FromEngine, transfer: readonly ArrayBuffer[]) => void;

/** Abstraction of the event loop. */
export interface Scheduler {
  /** Runs `task` after the pending I/O events. */
  soon(task: () => void): void;
  /** Runs `task` when the current event has been handled. If omitted, `soon` is used. */
  next?(task: () => void): void;
  /** Runs `task` after `ms`. Returns a function that cancels it. */
  later(ms: number, task: () => void): () => void;
}

/** The `Scheduler` on Node's event loop. Its timers do not keep the process alive. */
export const nodeScheduler: Scheduler = {
  soon: (task) => void setImmediate(task),
  next: (task) => process.nextTick(task),
  later: (ms, task) => {
    const timer = setTimeout(task, ms);
    timer.unref();
    return () => clearTimeout(timer);
  },
};
