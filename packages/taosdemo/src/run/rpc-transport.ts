import { collectRows, type CollectedRows, type SqlClient } from '@tdnode/client';
import type { Transport } from './transport.ts';

/** Sends statements over RPC to the dnodes' serverPorts. */
export class RpcTransport implements Transport {
  readonly #client: SqlClient;

  constructor(client: SqlClient) {
    this.#client = client;
  }

  async execute(sql: string | Uint8Array, dnodeIndex: number): Promise<number> {
    const result = await this.#client.execute(sql, { dnodeIndex });
    if (result.kind === 'affected') return result.rows;
    await collectRows(result);
    return 0;
  }

  async query(
    sql: string,
    { dnodeIndex, db }: { readonly dnodeIndex: number; readonly db?: string },
  ): Promise<CollectedRows> {
    return collectRows(
      await this.#client.execute(sql, db === undefined ? { dnodeIndex } : { dnodeIndex, db }),
    );
  }

  close(): Promise<void> {
    return this.#client.close();
  }
}
