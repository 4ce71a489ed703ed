import { ErrorCode, TaosError, reportIfBug } from '@tdnode/common';

const CHECK_MS = 1000;

/**
 * Rechecks a login every `CHECK_MS` during a long response. Calls `onRefused` once if
 * `authenticate` fails with `RPC_AUTH_FAILURE`, as after a password change or a dropped user or
 * token. Other failures, such as an mnode without a leader, are ignored until the next check.
 * Returns a function that stops the checks.
 */
export function watchLogin(
  authenticate: () => Promise<unknown>,
  onRefused: (refusal: TaosError) => void,
): () => void {
  let isStopped = false;
  const check = async (): Promise<void> => {
    try {
      await authenticate();
    } catch (error) {
      reportIfBug(error);
      if (isStopped) return;
      if (error instanceof TaosError && error.code === ErrorCode.RPC_AUTH_FAILURE)
        return onRefused(error);
    }
    if (!isStopped) timer.refresh();
  };
  const timer = setTimeout(() => void check(), CHECK_MS).unref();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}
