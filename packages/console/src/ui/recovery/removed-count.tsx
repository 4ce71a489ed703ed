import type { SqlDialect } from '@tdnode/common';
import { countText } from '../../model/format.ts';
import { removalOf } from '../../model/removal.ts';
import { countRemoved } from '../../net/count-removed.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import { useListing } from '../list.tsx';

interface Props {
  readonly session: Session;
  readonly sql: string;
  readonly dialect: SqlDialect | undefined;
}

/** Says how much data a statement would remove, or why that is unknown. Empty if it removes none. */
export function RemovedCount({ session, sql, dialect }: Props) {
  const words = useWords().removal;
  const removal = removalOf(sql, session.db);
  const { rows, errorMessage } = useListing(
    async (signal) => [removal && (await countRemoved(session, removal, { dialect, signal }))],
    [session, sql, dialect],
  );
  const sentences: Readonly<Record<string, (count: string) => string>> = words.counts;
  const counted = rows?.[0];
  const sentence = removal && sentences[counted?.isOfTags === true ? 'updateTags' : removal.kind];
  if (sentence === undefined) return null;
  if (errorMessage !== '') return <p class="trouble">{words.countFailed(errorMessage)}</p>;
  if (counted === undefined) return <p role="status">{words.counting}</p>;
  return (
    <p role="status">
      <b>{sentence(`${counted.isPartial ? '≥ ' : ''}${countText(counted.count)}`)}</b>
    </p>
  );
}
