/** The full stop by which a cluster of an old level is upgraded, with what can go wrong in it. */
import { watch } from 'node:fs';
import path from 'node:path';
import { BUILD_LEVEL, OLDEST_LEVEL } from '@tdnode/contracts';
import { objectsOf, sql, until } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import type { Taosd } from '../harness.ts';
import { expectAnswers, install, newCluster, opened, start, unpack } from './fixtures.ts';
import { RELEASES } from './release-list.ts';

/** The WAL of a starting mnode is written several times, and one of the first writes is the migration. */
const KILLS = 3;

const untilLevel = (dnode: Taosd, level: number): Promise<unknown> =>
  until(async () => expect((await dnode.metrics())['tdnode_feature_level']).toBe(level));

/** Starts a dnode, and kills it at the first change of its mnode's WAL. */
async function killAtFirstRecord(dnode: Taosd): Promise<void> {
  const written = Promise.withResolvers<void>();
  const watcher = watch(path.join(dnode.dataDir, 'mnode/wal'), () => written.resolve());
  dnode.launch();
  // A start that has nothing left to migrate writes no record.
  const serving = Promise.allSettled([dnode.untilServing()]);
  await Promise.race([written.promise, serving]);
  watcher.close();
  await dnode.stop('SIGKILL');
  await serving;
}

describe.each(opened.filter((commit) => commit !== RELEASES[0]!.commit))(
  'release %s',
  (release) => {
    test('two of three dnodes migrate and serve, and the third follows later', async () => {
      const fixture = unpack(release, 'three-killed');
      const cluster = newCluster();
      await install(fixture, cluster);
      const [first, second, third] = cluster.dnodes;
      await Promise.all([first.start(), second.start()]);
      // Both need a level above that of 0.2.0.
      await until(() =>
        sql(second, 'create or replace view events.positive as select * from events.raw'),
      );
      await sql(second, 'alter cluster dropGrace 7200');
      const levels = await Promise.all([first.metrics(), second.metrics()]);
      expect(levels.map((one) => one['tdnode_feature_level'])).toEqual([
        OLDEST_LEVEL,
        OLDEST_LEVEL,
      ]);

      await third.start();
      await untilLevel(third, BUILD_LEVEL);
      await expectAnswers(cluster.dnodes, fixture.answers);
    });

    test('kills during the migration lose nothing', async () => {
      const fixture = unpack(release, 'single-killed');
      const cluster = newCluster();
      await install(fixture, cluster);
      const { first } = cluster;
      for (let kill = 0; kill < KILLS; kill++) await killAtFirstRecord(first);
      await start(cluster);
      await untilLevel(first, BUILD_LEVEL);
      await expectAnswers([first], fixture.answers);
      const settings = await objectsOf(first, 'show cluster settings');
      expect(settings).toContainEqual(
        expect.objectContaining({ name: 'driverDialect', value: '2' }),
      );
    });
  },
);
