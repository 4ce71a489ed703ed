/** Who may write the states of a rollup, as taosdump does. */
import { ErrorCode, SqlType, stateSupertableName, stateTableName } from '@tdnode/common';
import { expect, test } from 'vitest';
import { NOW, openSite } from './undo-site.ts';

test('the right to insert does not reach the states of a rollup', async () => {
  const { server } = await openSite();
  await server.sql('create tsma hours on m function(sum(v)) interval(1h)');
  await server.sql("create user ann pass 'secret-Ann1' privilege none");
  await server.sql('grant insert on d.* to ann');
  const supertable = stateSupertableName('hours');
  const [states, source] = await server.dnode.core.dnode.mnode.tables('d', [supertable, 'a']);
  const set = {
    db: 'd',
    supertable,
    columns: [{ type: SqlType.TIMESTAMP, name: states!.schema.columns[0]!.name }],
    tables: [{ name: stateTableName(states!.uid, source!.uid), rows: 1, tags: [source!.uid] }],
    batch: { rows: 1, columns: [{ kind: 'f64' as const, data: Float64Array.of(NOW) }] },
  };
  const write = () =>
    server.coordinator.writeRows({ sets: [set], isPartial: false }, { user: 'ann' });

  await expect(write()).rejects.toMatchObject({ code: ErrorCode.MND_NO_RIGHTS });
  await server.sql('grant write on d.* to ann');
  expect(await write()).toMatchObject({ rows: 1 });
});
