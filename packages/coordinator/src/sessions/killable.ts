/** Makes a stream of batches cancellable, so that a pending read fails at once. */
import { reportIfBug, type Batch, type StopSignal } from '@tdnode/common';
import type { ResultReader } from '../sql-service.ts';

/** The signal that cancels a stream, and the callbacks for its end. */
export interface KillableOptions {
  readonly signal: StopSignal;
  /** Called exactly once when the stream ends, for any reason. */
  readonly onEnd: () => void;
  /** Called with the stream's error, before `onEnd`. */
  readonly onError?: (error: unknown) => void;
}

const END = { done: true, value: undefined } as const;

/**
 * Yields the same batches, and throws the signal's reason once it is aborted. Unlike a generator,
 * it also ends the source if that happens, or `return` is called, before or between reads.
 */
export function killable(
  batches: ResultReader,
  { signal, onEnd, onError }: KillableOptions,
): AsyncIterableIterator<Batch> {
  let isEnded = false;
  let isKilled = false;
  let stop: ((error: unknown) => void) | undefined;
  const end = (): void => {
    if (isEnded) return;
    isEnded = true;
    signal.removeEventListener('abort', onAbort);
    onEnd();
    // Not awaited, because the source may still be waiting for a vnode.
    batches.return?.().catch(reportIfBug);
  };
  const onAbort = (): void => {
    isKilled = true;
    stop?.(signal.reason);
    end();
  };
  if (signal.aborted) onAbort();
  else signal.addEventListener('abort', onAbort);
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    async next(maxRows?: number) {
      try {
        if (isEnded && !isKilled) return END;
        signal.throwIfAborted();
        // Do not `Promise.race` against one promise for the whole query: it would retain every batch.
        const step = await new Promise<IteratorResult<Batch>>((resolve, reject) => {
          stop = reject;
          batches.next(maxRows).then(resolve, reject);
        });
        // A killed fragment ends like a finished one, so check that the result is not truncated.
        signal.throwIfAborted();
        if (step.done === true) end();
        return step;
      } catch (error) {
        if (!isEnded) onError?.(error);
        end();
        throw error;
      } finally {
        stop = undefined;
      }
    },
    async return() {
      end();
      return END;
    },
  };
}
