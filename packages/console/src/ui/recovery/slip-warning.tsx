import type { SqlDialect } from '@tdnode/common';
import { removalOf } from '../../model/removal.ts';
import type { Session } from '../../net/session.ts';
import { runSql } from '../../net/sql.ts';
import { useWords } from '../../words/choose.ts';
import { useListing } from '../list.tsx';

interface Props {
  readonly session: Session;
  readonly sql: string;
  readonly dialect: SqlDialect | undefined;
}

/**
 * Shows the likely mistakes that the server finds in a delete or update, or which change
 * `undo last` would undo. If a change cannot be planned, `RemovedCount` says why.
 */
export function SlipWarning({ session, sql, dialect }: Props) {
  const words = useWords().removal;
  const kind = removalOf(sql, session.db)?.kind;
  const { rows } = useListing(
    async (signal) => {
      if (kind !== 'delete' && kind !== 'update' && kind !== 'undoLast') return [];
      return [(await runSql(session, `explain ${sql}`, { dialect, signal })).warning ?? ''];
    },
    [session, sql, dialect],
  );
  const [slip = ''] = rows ?? [];
  if (slip === '') return null;
  return (
    <p class="trouble" role="alert">
      {words.slip(slip)}
    </p>
  );
}
