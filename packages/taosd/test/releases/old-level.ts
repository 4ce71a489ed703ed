/** An operator rolls from a level that is too old, is refused, and then stops all dnodes instead. */
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { BUILD_LEVEL, OLDEST_LEVEL, WAYS_TO_UPGRADE } from '@tdnode/contracts';
import { expectEqualReplicas, refusal, sql, until } from '@tdnode/testkit';
import { expect, onTestFinished } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { CHECKOUT } from './build-release.ts';

const PROGRAM = 'packages/taosd/bin/taosd';
const OLD_LEVEL = OLDEST_LEVEL - 1;

/** The contents of the mnode's and the vnodes' files. */
function dataOf({ dataDir }: Taosd): Record<string, string> {
  const entries = readdirSync(dataDir, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile() && /\/[mv]node/u.test(entry.parentPath))
    .map(({ parentPath, name }) => path.join(parentPath, name));
  return Object.fromEntries(files.map((file) => [file, readFileSync(file, 'base64')]));
}

const untilLevel = (dnode: Taosd, level: number): Promise<unknown> =>
  until(async () => expect((await dnode.metrics())['tdnode_feature_level']).toBe(level));

/** `old` is the folder of a built release, whose highest level is `oldLevel`. */
export async function rollFromOldLevel(old: string, oldLevel: number): Promise<void> {
  const cluster = new TestCluster(
    { numOfMnodes: 3, maxFeatureLevel: OLD_LEVEL },
    path.join(old, PROGRAM),
  );
  onTestFinished(() => cluster.dispose());
  const dnodes = [await cluster.join(), await cluster.join(), await cluster.join()];
  const [first, second, third] = dnodes;
  const install = (dnode: Taosd, build: string): void => {
    dnode.program = path.join(build, PROGRAM);
    dnode.change({ maxFeatureLevel: build === old ? OLD_LEVEL : 255 });
  };
  let rows = 0;
  const insert = async (dnode: Taosd): Promise<void> => {
    const row = `(${Date.now()}, 'row ${++rows}')`;
    await until(() => sql(dnode, `insert into power.t values ${row}`));
    await until(async () =>
      expect(await sql(dnode, 'select count(*) from power.t')).toEqual([[rows]]),
    );
  };
  await sql(first, 'create database power replica 3 quorum 2');
  await sql(first, 'create table power.t (ts timestamp, note binary(16))');
  await insert(first);
  await until(async () =>
    expect(
      (await sql(first, 'show mnodes')).filter((row) => /master|slave/u.test(row.join())),
    ).toHaveLength(3),
  );

  // The new release does not start, and the old one does again.
  await second.stop();
  const before = dataOf(second);
  install(second, CHECKOUT);
  second.launch();
  expect(await second.ended()).toBe(1);
  expect(second.output).toContain(WAYS_TO_UPGRADE);
  expect(dataOf(second)).toEqual(before);
  await insert(first);
  install(second, old);
  await second.start();
  await insert(second);
  await untilLevel(second, OLD_LEVEL);

  // A dnode that starts while the old ones are down takes no part when they return.
  await Promise.all(dnodes.map((dnode) => dnode.stop()));
  install(second, CHECKOUT);
  second.launch();
  await waitForLog(second, 'replication server listening');
  await Promise.all([first.start(), third.start()]);
  await waitForLog(second, `cannot run beside it below feature level ${OLDEST_LEVEL}`);
  await insert(first);
  await untilLevel(first, OLD_LEVEL);

  // The full stop, without the third dnode.
  await Promise.all(dnodes.map((dnode) => dnode.stop()));
  install(first, CHECKOUT);
  await Promise.all([first.start(), second.start()]);
  await insert(second);
  await untilLevel(second, OLDEST_LEVEL);

  if (oldLevel < OLDEST_LEVEL) {
    third.launch();
    await waitForLog(third, 'install the same version as the other dnodes');
    await waitForLog([first, second], 'runs an earlier release, and the cluster has');
    expect(await refusal(third, 'select count(*) from power.t')).toMatch('before 0.7.0');
    await insert(first);
    await third.stop();
  }
  install(third, CHECKOUT);
  await third.start();
  await untilLevel(third, BUILD_LEVEL);
  await insert(third);
  await until(() => expectEqualReplicas(first, 'power'));
}
