/** Makes a stream of batches cancellable, so that a pending read fails at once. */
import type { Batch } from '@tdnode/common';
import type { StopSignal } from './stop-signal.ts';

/** The signal that cancels a stream, and the callbacks for its end. */
export interface KillableOptions {
  readonly signal: StopSignal;
  /** Called exactly once when the stream ends, for any reason. */
  readonly onEnd: () => void;
  /** Called with the stream's error, before `onEnd`. */
  readonly onError?: (error: unknown) => void;
}

/** Yields the same batches, and throws the signal's reason once it is aborted. */
export async function* killable(
  batches: AsyncGenerator<Batch>,
  { signal, onEnd, onError }: KillableOptions,
): AsyncGenerator<Batch> {
  let stop: (error: unknown) => void = () => undefined;
  const onAbort = (): void => stop(signal.reason);
  signal.addEventListener('abort', onAbort);
  try {
    for (;;) {
      signal.throwIfAborted();
      // Do not `Promise.race` against one promise for the whole query: it would retain every batch.
      const step = await new Promise<IteratorResult<Batch>>((resolve, reject) => {
        stop = reject;
        batches.next().then(resolve, reject);
      });
      // A killed fragment ends like a finished one, so check that the result is not truncated.
      signal.throwIfAborted();
      if (step.done === true) return;
      yield step.value;
    }
  } catch (error) {
    onError?.(error);
    throw error;
  } finally {
    signal.removeEventListener('abort', onAbort);
    onEnd();
    // Not awaited, because the source may still be waiting for a vnode.
    batches.return(undefined).catch(() => undefined);
  }
}
