import { invalidOperation } from '@tdnode/common';
import type { PipeOrigin } from '@tdnode/contracts';

/**
 * Throws if another sender uses a sender's prefix. It may take over from one that has stopped, as
 * when a server is replaced. A prefix may begin with another, since each table has its owner.
 */
export function requireOwnPrefix(sent: readonly PipeOrigin[], known: readonly PipeOrigin[]): void {
  const own = sent.find(isPrefixedSender);
  if (own === undefined) return;
  for (const { path, prefix, supertable, isLive } of known.filter(isPrefixedSender)) {
    const isApart = supertable !== undefined && supertable !== (own.supertable ?? supertable);
    const overlaps = prefix === own.prefix && isLive;
    if (overlaps && !isApart && path[0] !== own.path[0])
      throw invalidOperation(
        'prefix in use',
        `another database's tables arrive with the prefix '${prefix}', so those with '${own.prefix}' could get the same names: create the pipe with another tag value or prefix`,
      );
  }
}

function isPrefixedSender({ path, prefix }: PipeOrigin): boolean {
  return path.length === 1 && prefix !== '';
}
