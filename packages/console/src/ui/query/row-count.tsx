/** The number of rows of a database, for the sidebar. */
import { useRef } from 'preact/hooks';
import { isCheapToCount, type DatabaseSize } from '../../model/database-size.ts';
import { shortCount } from '../../model/format.ts';
import type { Session } from '../../net/session.ts';
import { useWords } from '../../words/choose.ts';
import type { Listing } from '../list.tsx';
import { countRows } from './schema.ts';
import { useCatalog } from './use-catalog.ts';

interface Props {
  readonly session: Session;
  readonly db: string;
  readonly size: DatabaseSize;
}

interface Count {
  /** Undefined if the database has too many supertables and normal tables. */
  readonly rows: number | undefined;
  /** The database's `version` before the count. */
  readonly version: number;
  readonly at: number;
}

/** Rows also expire without a write, so an idle database is counted again after this time. */
const MAX_AGE_MS = 60_000;

function useCount({ session, db, size: { version } }: Props): Listing<Count> {
  const last = useRef<Count | undefined>(undefined);
  const load = async (signal: AbortSignal): Promise<readonly Count[]> => {
    const at = performance.now();
    const before = last.current;
    if (before?.version === version && at - before.at < MAX_AGE_MS) return [before];
    const rows = await countRows(session, db, signal);
    last.current = { rows, version, at };
    return [last.current];
  };
  return useCatalog(load, []);
}

function UpperBound({ size }: Pick<Props, 'size'>) {
  const { query } = useWords();
  return <span title={query.atMostHelp}>{query.atMostRows(shortCount(size.storedRows))}</span>;
}

function ExactCount(props: Props) {
  const { query } = useWords();
  const listing = useCount(props);
  if (listing.errorMessage !== '')
    return <span class="trouble">{query.notCounted(listing.errorMessage)}</span>;
  const count = listing.rows?.[0];
  if (count === undefined) return <span>{query.rows('…')}</span>;
  if (count.rows === undefined) return <UpperBound size={props.size} />;
  return <span>{query.rows(shortCount(count.rows))}</span>;
}

/** Counts the rows of a small database. For a large one, it shows the vnodes' upper bound, labelled as such. */
export function RowCount(props: Props) {
  return isCheapToCount(props.size) ? <ExactCount {...props} /> : <UpperBound size={props.size} />;
}
