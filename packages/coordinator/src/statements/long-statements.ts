/** Statements other than queries that the coordinator runs itself, over many vgroups and for any length of time. */
import { ErrorCode, TaosError, withWarnings, type TimeZone } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import type {
  CheckDatabase,
  CheckPipe,
  CompactDatabase,
  CompactVnodes,
  Delete,
  FlushDatabase,
  InsertSelect,
  Update,
} from '@tdnode/sql';
import { checkDatabase } from '../check/check-database.ts';
import type { PipeCheck } from '../coordinator-options.ts';
import { executeInsertSelect, type CopyEnvironment } from '../copy/insert-select.ts';
import { openCorrection } from '../correct/correction.ts';
import { executeDelete } from '../correct/delete.ts';
import { executeUpdate } from '../correct/update.ts';
import { flushReplicas } from '../flush/flush-replicas.ts';
import { vgroupsById, vgroupsOfDatabase } from '../flush/named-vgroups.ts';
import type { SqlResult } from '../sql-service.ts';

/** A statement that `executeLongStatement` runs. */
export type LongStatement =
  | InsertSelect
  | Delete
  | Update
  | FlushDatabase
  | CompactDatabase
  | CompactVnodes
  | CheckDatabase
  | CheckPipe;

/** Runs a statement whose rights have been checked. Throws TaosError. */
export async function executeLongStatement(
  statement: LongStatement,
  session: Session & { readonly zone: TimeZone },
  environment: CopyEnvironment & { readonly checkPipe: PipeCheck | undefined },
): Promise<SqlResult> {
  const { select, account } = environment;
  const { mnode, vnodes, clock } = select;
  switch (statement.kind) {
    case 'insertSelect':
      return executeInsertSelect(statement, session, environment);
    case 'delete':
    case 'update': {
      const correction = await openCorrection(statement, session, select, account);
      const rows =
        statement.kind === 'delete'
          ? await executeDelete(correction)
          : await executeUpdate(statement, correction);
      return withWarnings({ kind: 'affected', rows } as const, correction.warnings);
    }
    case 'flushDatabase':
    case 'compactDatabase':
    case 'compactVnodes': {
      const vgroups =
        statement.kind === 'compactVnodes'
          ? await vgroupsById(statement.vgIds, mnode, session)
          : await vgroupsOfDatabase(statement.name, mnode);
      const compacts = statement.kind !== 'flushDatabase';
      // For compatibility with released versions, `compact vnodes` succeeds while a follower is
      // down.
      const skipsOffline = statement.kind === 'compactVnodes';
      await flushReplicas(vgroups, { vnodes, clock, signal: account, compacts, skipsOffline });
      return { kind: 'affected', rows: 0 };
    }
    case 'checkDatabase':
      return checkDatabase(statement.name, mnode, { vnodes, clock, signal: account });
    case 'checkPipe':
      if ((await mnode.user(session.user)).privilege !== 'super')
        throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
          detail: `only a superuser may ${statement.repair === undefined ? 'check' : 'repair'} a pipe`,
        });
      if (environment.checkPipe === undefined) throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT);
      return environment.checkPipe(statement, select, account);
  }
}
