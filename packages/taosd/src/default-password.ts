/** Says at the start that everybody knows root's password, for as long as that is so. */
import { DEFAULT_PASSWORD, ROOT_USER, type Logger } from '@tdnode/common';
import type { MnodeService } from '@tdnode/contracts';

/** Never rejects: where nobody can say yet whose password is right, the next start asks again. */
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
      "root still has the default password, taosdata; change it: alter user root pass 'a better one'",
    );
}
