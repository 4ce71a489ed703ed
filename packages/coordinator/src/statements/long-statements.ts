/** Statements other than queries that the coordinator runs itself, over many vgroups and for any length of time. */
import { ErrorCode, TaosError, type TimeZone } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import type {
  CheckDatabase,
  CheckPipe,
  CompactDatabase,
  CompactVnodes,
  Delete,
  DropTables,
  ExplainChange,
  FlushDatabase,
  InsertSelect,
  Undo,
  Update,
} from '@tdnode/sql';
import { checkDatabase } from '../check/check-database.ts';
import type { PipeCheck } from '../coordinator-options.ts';
import { executeInsertSelect, type CopyEnvironment } from '../copy/insert-select.ts';
import type { CorrectionRun } from '../correct/correction.ts';
import { executeCorrection, explainCorrection } from '../correct/execute-correction.ts';
import { flushReplicas } from '../flush/flush-replicas.ts';
import { vgroupsById, vgroupsOfDatabase } from '../flush/named-vgroups.ts';
import type { RunningQuery } from '../sessions/running-work.ts';
import type { SqlResult } from '../sql-service.ts';
import { explainUndo } from '../undo/chosen-change.ts';
import { executeUndo } from '../undo/undo.ts';

/** A statement that `executeLongStatement` runs. */
export type LongStatement =
  | InsertSelect
  | Delete
  | Update
  | DropTables
  | Undo
  | ExplainChange
  | FlushDatabase
  | CompactDatabase
  | CompactVnodes
  | CheckDatabase
  | CheckPipe;

/** What one run of such a statement has. */
export interface LongEnvironment extends CopyEnvironment, CorrectionRun {
  readonly query: RunningQuery;
  readonly checkPipe: PipeCheck | undefined;
}

/** Runs a statement whose rights have been checked. Throws TaosError. */
export async function executeLongStatement(
  statement: LongStatement,
  session: Session & { readonly zone: TimeZone },
  environment: LongEnvironment,
): Promise<SqlResult> {
  const { select, account } = environment;
  const { mnode, vnodes, clock } = select;
  switch (statement.kind) {
    case 'insertSelect':
      return executeInsertSelect(statement, session, environment);
    case 'delete':
    case 'update':
    case 'dropTables':
      return executeCorrection(statement, session, environment);
    case 'explainChange':
      return statement.change.kind === 'undo'
        ? explainUndo(statement.change, session.user, select)
        : explainCorrection(statement.change, session, environment);
    case 'undo':
      return executeUndo(statement, session, environment);
    case 'flushDatabase':
    case 'compactDatabase':
    case 'compactVnodes': {
      const vgroups =
        statement.kind === 'compactVnodes'
          ? await vgroupsById(statement.vgIds, mnode, session)
          : await vgroupsOfDatabase(statement.name, mnode);
      const compacts = statement.kind !== 'flushDatabase';
      // `compact vnodes` succeeds while a follower is down.
      const skipsOffline = statement.kind === 'compactVnodes';
      await flushReplicas(vgroups, {
        mnode,
        vnodes,
        clock,
        signal: account,
        compacts,
        skipsOffline,
      });
      return { kind: 'affected', rows: 0 };
    }
    case 'checkDatabase': {
      const vgroups = await vgroupsOfDatabase(statement.name, mnode);
      return checkDatabase(vgroups, mnode, { vnodes, clock, signal: account });
    }
    case 'checkPipe':
      if ((await mnode.user(session.user)).privilege !== 'super')
        throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
          detail: `only a superuser may ${statement.repair === undefined ? 'check' : 'repair'} a pipe`,
        });
      if (environment.checkPipe === undefined) throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT);
      return environment.checkPipe(statement, select, account);
  }
}
