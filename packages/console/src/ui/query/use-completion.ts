import type { SQLNamespace } from '@codemirror/lang-sql';
import { useEffect, useState } from 'preact/hooks';
import type { Session } from '../../net/session.ts';
import { columnsOf, tablesOf } from './schema.ts';

/** Completion covers only this many databases, and tables per database. */
const [MAX_DBS, MAX_TABLES] = [10, 30];

/**
 * Loads table, column and tag names for completion, one query at a time so that the user's
 * statements are not delayed.
 */
export function useCompletion(session: Session, dbs: readonly string[]): SQLNamespace {
  const [names, setNames] = useState<SQLNamespace>({});
  useEffect(() => {
    const abort = new AbortController();
    const load = async (): Promise<void> => {
      const schema: Record<string, Record<string, SQLNamespace>> = {};
      for (const db of dbs.slice(0, MAX_DBS)) {
        const tables: Record<string, SQLNamespace> = (schema[db] = {});
        for (const { name } of (await tablesOf(session, db)).slice(0, MAX_TABLES)) {
          if (abort.signal.aborted) return;
          tables[name] = (await columnsOf(session, db, name)).map((column) => column.name);
        }
      }
      if (!abort.signal.aborted) setNames(schema);
    };
    load().catch(() => {}); // e.g. a database was dropped meanwhile; keep the previous names
    return () => abort.abort();
  }, [session, dbs]);
  return names;
}
