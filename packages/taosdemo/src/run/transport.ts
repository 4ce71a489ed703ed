import type { CollectedRows } from '@tdnode/client';

/**
 * Sends statements to the cluster, over RPC (`taosc`) or REST. A statement may be retried on
 * another dnode, so it can run twice.
 */
export interface Transport {
  /**
   * Runs a statement and returns the number of affected rows. `dnodeIndex` selects the dnode to try
   * first.
   */
  execute(sql: string | Uint8Array, dnodeIndex: number): Promise<number>;
  /** Runs a query and returns all its rows. `db` is the database of unqualified names. */
  query(
    sql: string,
    options: { readonly dnodeIndex: number; readonly db?: string },
  ): Promise<CollectedRows>;
  close(): Promise<void>;
}
