/** How a client chooses between a warning and an error for times whose rows have expired. */
import { invalidOperation } from './taos-error.ts';

/**
 * The setting `missing_history` of a user or session: what a statement gets if it reaches into
 * times whose rows have expired.
 */
export type MissingHistory = 'warning' | 'error';

/** The request header that sets it on the shell's port. */
export const MISSING_HISTORY_HEADER = 'x-taos-missing-history';

/** Reads its value. Throws TSC_INVALID_OPERATION. */
export function parseMissingHistory(text: string): MissingHistory {
  const value = text.toLowerCase();
  if (value === 'warning' || value === 'error') return value;
  throw invalidOperation(
    'invalid missing_history',
    `missing_history '${text}' must be warning or error`,
  );
}
