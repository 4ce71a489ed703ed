import { useEffect, useState } from 'preact/hooks';
import type { Session } from '../net/session.ts';
import { queryRows } from '../net/sql.ts';

/** Values by name; undefined until loaded. */
export type Variables = ReadonlyMap<string, string> | undefined;

/** Loads the cluster's parameters from `show variables`. */
export function useVariables(session: Session): Variables {
  const [variables, setVariables] = useState<Variables>();
  useEffect(() => {
    const read = async (): Promise<void> => {
      const rows = await queryRows(session, 'show variables');
      setVariables(new Map(rows.map((row) => [String(row['name']), String(row['value'])])));
    };
    read().catch(() => {}); // the parts of the page that need them stay hidden
  }, [session]);
  return variables;
}
