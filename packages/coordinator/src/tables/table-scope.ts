import type { Account } from '@tdnode/common';
import type { KeepDeleted, Session } from '@tdnode/contracts';
import type { SelectEnvironment } from '../select/select.ts';

/** What the changes of one `TableAccess` share. Its user may write to `db`. */
export interface TableScope {
  readonly environment: SelectEnvironment;
  readonly db: string;
  readonly session: Session;
  readonly account: Account;
  /** The id of the database from which a pipe copies the changes, so that none is sent back there. */
  readonly copiedFrom: number | undefined;
  /** Makes deletes undoable. They must then have one range. */
  readonly keepDeleted?: KeepDeleted | undefined;
  /** Writes a line of the audit log. Undefined if the changes need none of their own. */
  readonly audit: ((text: string) => void) | undefined;
}
