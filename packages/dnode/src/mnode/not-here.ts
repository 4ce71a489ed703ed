import { ErrorCode, TaosError } from '@tdnode/common';

/** The error for a request that needs a component, `what`, which this dnode does not host. */
export function notHere(what: string): TaosError {
  return new TaosError(ErrorCode.MND_NOT_READY, undefined, {
    detail: `this dnode has no ${what}`,
  });
}
