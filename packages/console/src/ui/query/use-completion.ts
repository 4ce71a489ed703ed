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
  const [known, setKnown] = useState<SQLNamespace>({});
  useEffect(() => {
    const leaving = new AbortController();
    const learn = async (): Promise<void> => {
      const schema: Record<string, Record<string, SQLNamespace>> = {};
      for (const db of dbs.slice(0, MAX_DBS)) {
        const tables: Record<string, SQLNamespace> = (schema[db] = {});
        for (const { name } of (await tablesOf(session, db)).slice(0, MAX_TABLES)) {
          if (leaving.signal.aborted) return;
          tables[name] = (await columnsOf(session, db, name)).map((column) => column.name);
        }
      }
      if (!leaving.signal.aborted) setKnown(schema);
    };
    learn().catch(() => {}); // e.g. a database was dropped meanwhile; keep the previous names
    return () => leaving.abort();
  }, [session, dbs]);
  return known;
}
