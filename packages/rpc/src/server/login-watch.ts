/** Checks a login again and again while a long response is being sent. */
import { ErrorCode, TaosError } from '@tdnode/common';

const CHECK_MS = 1000;

/**
 * Calls `onRefused` once, when `authenticate` rejects the login: after a new password, or a dropped user or token. Other failures, such
 * as an mnode without a leader, say nothing about the login, and the next check follows. The result stops the checks.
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
