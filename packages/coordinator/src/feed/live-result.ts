/**
 * The result of `subscribe`: it streams rows until the statement is killed or its client
 * disconnects.
 */
import {
  ErrorCode,
  SqlType,
  TABLE_NAME_MAX,
  TaosError,
  invalidOperation,
  type Account,
  type Batch,
} from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import type { Subscribe } from '@tdnode/sql';
import type { SelectEnvironment, SelectResult } from '../select/select.ts';
import type { SqlResultColumn } from '../sql-service.ts';
import type { Subscription } from './feed-types.ts';
import { openSubscription } from './subscription.ts';

const TABLE_COLUMN: SqlResultColumn = {
  name: 'tbname',
  type: SqlType.BINARY,
  bytes: TABLE_NAME_MAX,
};

/** Runs the statement. A supertable's topic gets `tbname` as its last column. Throws TaosError. */
export async function executeSubscribe(
  { source, from }: Subscribe,
  session: Session,
  environment: SelectEnvironment,
  account: Account,
): Promise<SelectResult> {
  const subscription = await openSubscription(source, from, session, environment, { account });
  const { head } = subscription;
  if (head === undefined)
    throw invalidOperation(
      'invalid query of a subscription',
      'the tables of a database have different columns, which one result cannot hold; use a consumer or the HTTP stream',
    );
  const columns = head.hasTables ? [...head.columns, TABLE_COLUMN] : head.columns;
  return {
    kind: 'rows',
    columns,
    precision: head.precision,
    batches: batchesOf(subscription, head.columns),
  };
}

async function* batchesOf(
  subscription: Subscription,
  columns: readonly SqlResultColumn[],
): AsyncGenerator<Batch> {
  const described = JSON.stringify(columns);
  try {
    for (;;) {
      const message = await subscription.poll(Infinity);
      if (message === undefined) return;
      if (JSON.stringify(message.columns) !== described)
        throw new TaosError(ErrorCode.TDB_IVD_TB_SCHEMA_VERSION, undefined, {
          detail: `the columns of ${message.source} have changed; subscribe again`,
        });
      const { batch, tables } = message;
      yield tables === undefined
        ? batch
        : { rows: batch.rows, columns: [...batch.columns, tables] };
    }
  } finally {
    subscription.close();
  }
}
