import type { Session } from '../net/session.ts';
import { useRows } from './list.tsx';

/** Values by name; undefined until loaded. */
export type Variables = ReadonlyMap<string, string> | undefined;

const EVERY_MS = 30_000;

/** Loads the cluster's parameters from `show variables`. */
export function useVariables(session: Session): {
  readonly variables: Variables;
  readonly errorMessage: string;
} {
  const { rows, errorMessage } = useRows(session, 'show variables', EVERY_MS);
  const variables = rows && new Map(rows.map((row) => [String(row['name']), String(row['value'])]));
  return { variables, errorMessage };
}
