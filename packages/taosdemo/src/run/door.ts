import type { AnswerRows } from '@tdnode/client';

/**
 * Sends statements to the cluster, over RPC (`taosc`) or REST. A statement may be retried on
 * another dnode, so it can run twice.
 */
export interface Door {
  /**
   * Runs a statement and returns the number of affected rows. `dnodeIndex` selects the dnode to try
   * first.
   */
  change(sql: string | Uint8Array, turn: number): Promise<number>;
  /** Runs a query and returns all its rows. `db` is the database of unqualified names. */
  rows(sql: string, options: { readonly turn: number; readonly db?: string }): Promise<AnswerRows>;
  close(): Promise<void>;
}
