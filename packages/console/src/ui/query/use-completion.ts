import type { SQLNamespace } from '@codemirror/lang-sql';
import { useEffect, useState } from 'preact/hooks';
import type { Session } from '../../net/session.ts';
import { TABLE_KINDS, columnsOf, tablesOf } from './schema.ts';
import type { CatalogWatch } from './use-catalog.ts';

/** Completion covers only this many databases, and tables of each kind per database. */
const [MAX_DBS, MAX_TABLES] = [10, 30];

async function namesIn(session: Session, db: string, signal: AbortSignal): Promise<SQLNamespace> {
  const names: Record<string, string[]> = {};
  for (const kind of TABLE_KINDS)
    for (const table of await tablesOf({ session, limit: MAX_TABLES, signal }, db, kind)) {
      // A view whose table was dropped has no columns. The sidebar says why.
      const [columns] = await Promise.allSettled([columnsOf(session, table.sql, signal)]);
      names[table.name] =
        columns.status === 'fulfilled' ? columns.value.map(({ name }) => name) : [];
    }
  return names;
}

/**
 * Loads table, column and tag names for completion, one query at a time so that the user's
 * statements are not delayed.
 */
export function useCompletion(
  session: Session,
  dbs: readonly string[],
  { changes, isShown }: CatalogWatch,
): SQLNamespace {
  const [names, setNames] = useState<SQLNamespace>({});
  useEffect(() => {
    if (!isShown) return undefined;
    const abort = new AbortController();
    const load = async (): Promise<void> => {
      const schema: Record<string, SQLNamespace> = {};
      for (const db of dbs.slice(0, MAX_DBS)) schema[db] = await namesIn(session, db, abort.signal);
      if (!abort.signal.aborted) setNames(schema);
    };
    load().catch(() => {}); // e.g. a database was dropped meanwhile; keep the previous names
    return () => abort.abort();
  }, [session, dbs, changes, isShown]);
  return names;
}
