import type * as admin from './admin.ts';
import type { AlertStatement } from './alert.ts';
import type { Delete, DropTables, Update } from './correction.ts';
import type { FeedStatement } from './feed.ts';
import type { OperationStatement, Undo } from './operations.ts';
import type { SelectStatement } from './query.ts';
import type { RollupStatement } from './rollup.ts';
import type { Span } from './span.ts';
import type * as table from './table.ts';
import type { IndexStatement } from './tag-index.ts';
import type { InflowStatement } from './inflow.ts';
import type { TransferStatement } from './transfer.ts';
import type { DropView, ViewStatement } from './view.ts';

/**
 * Any statement, as a union by `kind`. Nodes are plain and readonly, carry their span, and hold
 * what was written. Ranges, types and names are validated when the statement is executed.
 */
export type Statement =
  | SelectStatement
  | InsertStatement
  | TableStatement
  | DatabaseStatement
  | AdminStatement
  | OperationStatement
  | FeedStatement
  | AlertStatement
  | InflowStatement
  | TransferStatement
  | ViewStatement
  | RollupStatement
  | IndexStatement
  | admin.Explain
  | ExplainDrop
  | ExplainChange
  | admin.InsertSelect
  | Delete
  | DropTables
  | Update;

/** Statements on tables and supertables. */
export type TableStatement =
  | table.CreateSupertable
  | table.CreateTable
  | table.CreateChildTables
  | table.CreateStream
  | table.DropTable
  | table.AlterTable
  | table.ShowTags
  | table.Describe;

/** Statements on databases. */
export type DatabaseStatement =
  | admin.CreateDatabase
  | admin.AlterDatabase
  | admin.DropDatabase
  | admin.UseDatabase
  | admin.SyncDatabase
  | admin.FlushDatabase
  | admin.CompactDatabase
  | admin.CheckDatabase;

/** Statements that the mnode or this dnode executes: show, users, accounts, dnodes, kill. */
export type AdminStatement =
  | admin.Show
  | admin.ShowCreateDatabase
  | admin.ShowCreateTable
  | admin.ShowCreateUser
  | admin.CreateUser
  | admin.AlterUser
  | admin.DropUser
  | admin.GrantRights
  | admin.RevokeRights
  | admin.CreateToken
  | admin.AlterToken
  | admin.DropToken
  | admin.CreateAccount
  | admin.AlterAccount
  | admin.DropAccount
  | admin.CreateDnode
  | admin.DropDnode
  | admin.DropVgroup
  | admin.AlterDnode
  | admin.AlterCluster
  | admin.AlterLocal
  | admin.ResetQueryCache
  | admin.Kill
  | admin.CompactVnodes;

/** `insert into …`, `import into …`: a marker without rows, which `insert/` parses from bytes. */
export interface InsertStatement extends Span {
  readonly kind: 'insert';
}

/** `explain drop …`; not in 2.1.2. */
export interface ExplainDrop extends Span {
  readonly kind: 'explainDrop';
  readonly drop: table.DropTable | DropView | admin.DropDatabase | admin.DropUser;
}

/** `explain delete …`, `explain update …`, `explain drop tables …` or `explain undo …`; not in 2.1.2. */
export interface ExplainChange extends Span {
  readonly kind: 'explainChange';
  readonly change: Delete | Update | DropTables | Undo;
}

/** `kind` of a statement. */
export type StatementKind = Statement['kind'];

/** Creates a continuous query, a rollup, a topic, an alert rule, a source, a pipe or a view. */
export type CreateStored = Extract<
  Statement,
  {
    kind:
      | 'createStream'
      | 'createRollup'
      | 'createTopic'
      | 'createAlert'
      | 'createSource'
      | 'createPipe'
      | 'createView';
  }
>;
