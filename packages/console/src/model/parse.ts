import { TaosError } from '@tdnode/common';
import { parseStatement, type Statement } from '@tdnode/sql';

/**
 * Parses a statement with the server's parser. Returns undefined if it is invalid, which the server
 * reports when it runs. The dialects differ only in the values of strings.
 */
export function tryParse(sql: string): Statement | undefined {
  try {
    return parseStatement(sql);
  } catch (error) {
    if (error instanceof TaosError) return undefined;
    throw error;
  }
}
