/** A service in which the table `a` is dropped and written to again, with an undo that a test can disturb. */
import type { ClusterOptions } from '@tdnode/testcluster';
import { Coordinator, type CoordinatorOptions } from '../src/index.ts';
import { openService } from './customers.ts';

export const DROP = 'drop tables from m where true';
export const CREATE = "create table a using m tags ('south', 'a') comment 'first'";
export const put = (values: string): string =>
  `insert into a using m tags ('south', 'a') values ${values}`;

type Feed = CoordinatorOptions['mnode']['feed'];

export async function open(options: ClusterOptions = {}) {
  const service = await openService(options);
  const { root, dnode } = service;
  return {
    ...service,
    rows: () => root.run('select tbname, cast(ts as bigint), kw from m order by tbname, ts'),
    /** Runs a drop, and returns the statement that undoes it. */
    async drop(text = DROP) {
      await root.run(text);
      const [[id]] = await root.run('explain undo last');
      return `undo ${Number(id)}`;
    },
    /** Runs an undo with some calls to the mnode replaced. */
    undoWith(replaced: (real: Feed) => Partial<Feed>, text = 'undo last') {
      const { coordinatorOptions } = dnode.core;
      const { mnode: real } = coordinatorOptions;
      const feed = { ...real.feed, ...replaced(real.feed) };
      const mnode = new Proxy(real, {
        get(target, key) {
          const value = key === 'feed' ? feed : Reflect.get(target, key);
          return typeof value === 'function' ? value.bind(target) : value;
        },
      });
      const context = { user: 'root', password: '', pathDb: 'd', clientAddress: '127.0.0.1' };
      return new Coordinator({ ...coordinatorOptions, mnode }).execute(Buffer.from(text), context);
    },
  };
}
