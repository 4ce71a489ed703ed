import { endPoint, sql, type ServerClient } from './server-client.ts';

/** A row of `show dnodes`. */
export interface DnodeState {
  readonly id: number;
  readonly vnodes: number;
  readonly status: string;
  readonly reason: string;
}

/** What `asked` shows of `dnode`. Undefined if the cluster has no such dnode. */
export async function dnodeState(
  asked: ServerClient,
  dnode: ServerClient,
): Promise<DnodeState | undefined> {
  const rows = await sql(asked, 'show dnodes');
  const row = rows.find(([, name]) => name === endPoint(dnode));
  if (row === undefined) return undefined;
  const [id, , vnodes, , status] = row;
  return {
    id: Number(id),
    vnodes: Number(vnodes),
    status: String(status),
    reason: String(row.at(-1)),
  };
}
