/**
 * Puts this process's timers, sockets, randomness and thread pool on one seeded queue, so that whole
 * servers run in virtual time, and do the same for the same seed. It cannot be undone, so it needs a
 * process of its own, and must come before the first import of a package.
 */
import { createHash } from 'node:crypto';
import module from 'node:module';
import { IMPORT_ALONE, load } from './import-hook.ts';
import { simulateNetwork } from './network.ts';
import { seededNumbers, simulateRandomness } from './randomness.ts';
import { TaskQueue } from './task-queue.ts';
import { simulateThreadPool } from './thread-pool.ts';
import { simulateTimers } from './timers.ts';

/** A packet takes a random time in this range. */
const MIN_LATENCY_MS = 0.02;
const MAX_LATENCY_MS = 0.2;

/** What has happened in a simulation. */
export interface SimulationFigures {
  readonly virtualMs: number;
  readonly tasks: number;
  readonly packets: number;
  /** A hash of each packet's time, port and size. Contents are left out, because HTTP's headers have the real date. */
  readonly trace: string;
}

/** A running simulation. */
export interface Simulation {
  /** Runs work that takes real time, while no simulated time passes. */
  alone<T>(work: () => Promise<T>): Promise<T>;
  /** Stops time, and resolves with the function that lets it pass again. */
  hold(): Promise<() => void>;
  /** What has happened so far. */
  figures(): SimulationFigures;
  /** Stops time for good. */
  end(): SimulationFigures;
}

/** Starts the simulation of this process. */
export function simulate(seed: number): Simulation {
  const queue = new TaskQueue();
  const trace = createHash('sha256');
  const nextLatency = seededNumbers(~seed);
  let packets = 0;

  simulateTimers(queue);
  simulateRandomness(seededNumbers(seed));
  simulateThreadPool(queue);
  simulateNetwork({
    queue,
    latencyMs: () => MIN_LATENCY_MS + nextLatency() * (MAX_LATENCY_MS - MIN_LATENCY_MS),
    onPacket: (fromPort, bytes) => {
      packets++;
      trace.update(Float64Array.of(queue.nowMs, fromPort, bytes));
    },
  });
  simulateImports(queue);
  module.syncBuiltinESMExports();

  const figures = (): SimulationFigures => ({
    virtualMs: queue.nowMs,
    tasks: queue.tasksRun,
    packets,
    trace: trace.copy().digest('hex'),
  });
  return {
    alone: (work) => queue.alone(work),
    hold: () => new Promise((held) => void queue.alone(() => new Promise<void>(held))),
    figures,
    end() {
      queue.end();
      return figures();
    },
  };
}

function simulateImports(queue: TaskQueue): void {
  Reflect.set(globalThis, IMPORT_ALONE, (work: () => Promise<unknown>) => queue.alone(work));
  module.registerHooks({ load });
}
