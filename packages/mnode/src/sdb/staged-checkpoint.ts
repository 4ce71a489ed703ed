import { assert, type FileSystem, type Steps } from '@tdnode/common';
import type { StagedFile } from '@tdnode/sync';
import { checkpointSteps, type Checkpoint } from './checkpoint.ts';

/** The steps of one event loop iteration. A small checkpoint has fewer, and so is read at once. */
const STEPS_PER_SLICE = 16;

type Reading =
  | { readonly is: 'running'; readonly steps: Generator<void, Checkpoint | undefined> }
  | { readonly is: 'done'; readonly checkpoint: Checkpoint }
  | { readonly is: 'failed'; readonly error: unknown }
  | { readonly is: 'cancelled' };

/**
 * Reads the checkpoint that another mnode has sent, before it is installed. Ten million tables take
 * over a second, during which the dnode must go on serving.
 */
export class StagedCheckpoint {
  readonly #soon: (task: () => void) => void;
  #reading: Reading;

  constructor(fs: FileSystem, files: readonly StagedFile[], soon: (task: () => void) => void) {
    this.#soon = soon;
    this.#reading = { is: 'running', steps: stepsOf(fs, files) };
    this.#readSlice();
  }

  get isReady(): boolean {
    return this.#reading.is !== 'running';
  }

  /** Reads the rest without a pause. Throws CorruptionError, or an I/O error. */
  finish(): Checkpoint {
    while (this.#reading.is === 'running') this.#step();
    if (this.#reading.is === 'failed') throw this.#reading.error;
    assert(this.#reading.is === 'done', 'a cancelled checkpoint must not be installed');
    return this.#reading.checkpoint;
  }

  /** Closes the files, unless the reading has ended. */
  cancel(): void {
    if (this.#reading.is !== 'running') return;
    this.#reading.steps.return(undefined);
    this.#reading = { is: 'cancelled' };
  }

  #readSlice(): void {
    for (let left = STEPS_PER_SLICE; left > 0; left--) this.#step();
    if (!this.isReady) this.#soon(() => this.#readSlice());
  }

  #step(): void {
    if (this.#reading.is !== 'running') return;
    try {
      const checkpoint = this.#reading.steps.next().value;
      if (checkpoint !== undefined) this.#reading = { is: 'done', checkpoint };
    } catch (error) {
      // A scheduled slice has no caller that could handle the error, so `finish` throws it.
      this.#reading = { is: 'failed', error };
    }
  }
}

function stepsOf(fs: FileSystem, files: readonly StagedFile[]): Steps<Checkpoint> {
  const paths = new Map(files.map(({ name, path }) => [name, path]));
  return checkpointSteps(fs, (name) => {
    const path = paths.get(name);
    assert(path !== undefined, 'an mnode snapshot must include all files of its checkpoint');
    return path;
  });
}
