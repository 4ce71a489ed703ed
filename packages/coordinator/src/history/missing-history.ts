import { invalidOperation } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';

/** The user of a statement, and the session's choice, if it has made one. */
export type HistoryClient = Pick<Session, 'user' | 'missingHistory'>;

/** Whether the client wants an error in place of a warning about missing history. */
async function refusesMissingHistory(
  { user, missingHistory }: HistoryClient,
  mnode: MnodeService,
): Promise<boolean> {
  return (missingHistory ?? (await mnode.user(user)).missingHistory) === 'error';
}

/** Returns a warning about missing history, or throws it as a TaosError if the client wants that. */
export async function warnOrRefuse(
  warning: string,
  client: HistoryClient,
  mnode: MnodeService,
): Promise<string> {
  if (!(await refusesMissingHistory(client, mnode))) return warning;
  throw invalidOperation(
    'history is missing',
    `the statement was not run, because missing_history is error: ${warning}`,
  );
}
