import { DEFAULT_PASSWORD, ROOT_USER, type Logger } from '@tdnode/common';
import type { MnodeService } from '@tdnode/contracts';

/**
 * For a dnode that other hosts can reach: logs a warning if root still has the default password.
 * Never rejects: if the mnode cannot be reached, the check is skipped until the next start.
 */
export async function warnOfDefaultPassword(
  mnode: Pick<MnodeService, 'authenticate'>,
  logger: Logger,
): Promise<void> {
  const isDefault = await mnode.authenticate(ROOT_USER, DEFAULT_PASSWORD).then(
    () => true,
    () => false,
  );
  if (isDefault)
    logger.warn(
      'DND',
      "root still has the default password, taosdata, and this dnode is open to the network; change it (alter user root pass 'a better one'), or set listenHost localhost",
    );
}
