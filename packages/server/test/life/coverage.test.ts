/** The model keeps up with the statements and with the manual. */
import { readFileSync } from 'node:fs';
import { DB_OPTIONS } from '@tdnode/common';
import { BUILD_LEVEL } from '@tdnode/contracts';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { EVENTS, type EventName } from './events/all.ts';
import { COVERING_SEEDS, historyOf } from './history.ts';
import { OBSERVERS } from './observers/all.ts';
import { playSimulated } from './play-simulated.ts';
import { RULES } from './rules.ts';

const read = (path: string): string =>
  readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8');
const words = (text: string): string[] => text.trim().split(/\s+/u);

/** In an order in which each finds an object. */
const TOUR = words(`
  recreateRollup recalculate split move insertSelect update deleteRange updateTag purgeChange updateTag undo dropTable undropTable
  dropTable purgeTable restoreTable renameTable setTag flush compact compactVnodes trim alterUpdate
  check sync balance pausePipes alterRollup undropDatabase
  createTable createTable dropTables dropDnode
`) as EventName[];

/** These change no stored rows, tags or results. */
const HARMLESS = words(`
  alterAccount alterAlert alterCluster alterInflow alterLocal alterSource alterToken alterUser
  checkPipe createAccount createAlert createDnode createIndex createTable createToken createView describe
  dropAccount dropAlert dropConsumerGroup dropIndex dropInflow dropStream dropToken dropTopic
  dropTransfer dropUser dropView explain explainBalance explainChange explainDrop kill
  resetQueryCache revoke select show showCreateDatabase showCreateRollup showCreateTable
  showCreateUser showCreateView showTags subscribe use verifyBackup
`);

/** These need a broker, a lost host, or a database without stored statements, and have their own tests. */
const WITHOUT_EVENT = words('createSource dropVgroup renameDatabase');

test('each kind of statement is played, or is listed here', async () => {
  const steps = TOUR.map((event, seed) => ({ event, seed }));
  const observers = ['rollup', 'slidingTotals', 'mirror', 'consumer'] as const;
  const start = {
    seed: 1,
    dnodes: 4,
    statusInterval: 1,
    loadReplicas: 3,
    level: BUILD_LEVEL,
    isAged: false,
    options: { ...historyOf(1).options, replica: 3, quorum: 2, update: 1 },
    clocksAheadMs: [],
    hasArchive: false,
  };
  const { script, failure } = await playSimulated({ ...start, observers, steps });
  expect(failure).toBeUndefined();
  const played = script
    .filter((line) => !line.startsWith('--'))
    .map((line) => parseStatement(line, { dialect: 3 }).kind);
  // The compiler makes this switch name every kind.
  const cases = read('packages/sql/src/access/accesses-of.ts').matchAll(/case '(\w+)'/gu);
  const kinds = Array.from(cases, ([, kind]) => kind!);
  expect([...new Set(played), ...HARMLESS, ...WITHOUT_EVENT].sort()).toEqual(kinds.sort());
});

test("CI's seeds together have every event and every observer", () => {
  const histories = Array.from({ length: COVERING_SEEDS }, (_, seed) => historyOf(seed));
  const events = histories.flatMap(({ steps }) => steps.map(({ event }) => event));
  expect(new Set(events)).toEqual(new Set(Object.keys(EVENTS)));
  const observers = histories.flatMap((history) => history.observers);
  expect(new Set(observers)).toEqual(new Set(Object.keys(OBSERVERS)));
});

test.each(DB_OPTIONS)('histories draw several values of the option $name', ({ name }) => {
  const drawn = Array.from({ length: 16 }, (_, seed) => Reflect.get(historyOf(seed).options, name));
  expect(new Set(drawn).size).toBeGreaterThan(1);
});

test.each(Object.entries(RULES))('the manual states %s', (_name, { manual: [page, quote] }) => {
  expect(read(`docs/${page}`)).toContain(quote);
});
