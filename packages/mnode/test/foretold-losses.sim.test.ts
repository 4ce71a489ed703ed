/** `show cluster risks` foretells what each failure costs each kind of database. */
import type { LocalDnode } from '@tdnode/testcluster';
import { isFull } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { Scene, worstOf, type Layout, type Outcomes } from './inflicted-losses.ts';

const SYNCED = 'wal 2 fsync 0';
const PAIRS = {
  pair: 'replica 2 quorum 1',
  pair_synced: `replica 2 quorum 1 ${SYNCED}`,
  pair_both: `replica 2 quorum 2 ${SYNCED}`,
};
const OTHERS = {
  single: 'replica 1',
  single_synced: `replica 1 ${SYNCED}`,
  three_synced: `replica 3 quorum 1 ${SYNCED}`,
  three_unsynced: 'replica 3 quorum 2 wal 2 fsync 1000',
  safe: `replica 3 quorum 2 ${SYNCED}`,
};

const ALL_LAYOUTS: Readonly<Record<string, Layout>> = {
  'no arbitrator': { databases: { ...PAIRS, ...OTHERS } },
  'an arbitrator': { databases: PAIRS, hasArbitrator: true },
  'one mnode': { databases: OTHERS, numOfMnodes: 1 },
  'two mnodes': { databases: OTHERS, numOfMnodes: 2 },
  'two mnodes and an arbitrator': { databases: OTHERS, numOfMnodes: 2, hasArbitrator: true },
};

/** One database for each rule by which a write is acknowledged. */
const SAMPLE: Layout = {
  databases: {
    single: OTHERS.single,
    pair_synced: PAIRS.pair_synced,
    three_synced: OTHERS.three_synced,
    safe: OTHERS.safe,
  },
  hasArbitrator: true,
};

const LAYOUTS = isFull ? ALL_LAYOUTS : { 'a sample of databases': SAMPLE };

/** What each risk assumes. */
const FAILURES: Readonly<Record<string, (scene: Scene, victim: LocalDnode) => Promise<void>>> = {
  host: (scene, victim) => scene.loseHost(victim),
  disk: (scene, victim) => scene.loseDisk(victim),
  power: (scene, victim) => scene.cutPower(victim),
};

describe.each(Object.entries(LAYOUTS))('with %s', (_name, layout) => {
  test.each(Object.entries(FAILURES))('the risk %s is foretold', async (risk, inflict) => {
    const foretold: Outcomes[] = [];
    const suffered: Outcomes[] = [];
    // A failure moves the leaders, so each victim gets a new cluster.
    for (const victim of [0, 1, 2]) {
      const scene = await Scene.open(layout);
      foretold.push(await scene.foretold(risk));
      await inflict(scene, scene.cluster.dnodes[victim]!);
      suffered.push(scene.suffered);
      await scene.cluster.close();
    }
    for (const one of foretold) expect(worstOf(suffered)).toEqual(one);
  });
});
