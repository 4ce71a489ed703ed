import { readFileSync, readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';

/** Tests run from source: each package's `exports` names its `source` first. Real threads and processes run on `dist`. */
const resolveFromSource = { conditions: ['source', 'node'] };

/** The words that the build gives to the console's page (scripts/console.mjs), from the same table. */
const consoleModules = {
  name: 'modules of the console',
  resolveId: (id: string) => (id === 'console:dialect' ? `\0${id}` : undefined),
  load: (id: string) =>
    id === '\0console:dialect'
      ? `import { Keyword } from '${import.meta.dirname}/packages/sql/src/lexer/keyword.ts';
         export const keywords = Object.keys(Keyword);
         export const functions = [];`
      : undefined,
};

const UNIT = 'packages/*/src/**/*.test.ts';
const END_TO_END = 'packages/*/test/**/*.test.ts';
const testsIn = (folder: string): string => `packages/taosd/test/${folder}/**/*.test.ts`;

/** In-process tests that search or sweep for more than a few seconds. */
const LONG = [
  'common/src/names/name-map',
  'common/src/time/zone',
  'mnode/src/auth/credentials',
  'mnode/src/balance/moves',
  'mnode/src/durability',
  'mnode/src/sdb/integrity',
  'protocols/src/telegraf/metric',
  'query/src/exec/*oracle',
  'rpc/src/auth/cluster-secret',
  'sim/src/differential/differential',
  'sim/src/sim',
  'sql/src/parse-cache/parse-cache',
  'sync/src/core/simulation',
  'taosd/src/prepared-selects',
  'taosd/src/spilled-groups',
  'taosd/src/stored-statements',
  'tsdb/src/store/store.crash',
  'tsdb/src/store/store.property',
  'vnode/src/integrity/damage',
  'vnode/src/vnode-crash',
  'websocket/src/bind-message',
].map((name) => `packages/${name}.test.ts`);

/** What a test file does that needs a process of its own: it replaces modules, timers or methods, or inspects V8. */
const NEEDS_ISOLATION = /\bvi\.(?:mock|doMock|useFakeTimers|spyOn|stub\w+)\(|'node:v8'/u;
const root = import.meta.dirname;

/** All other unit tests share a process and its modules, which halves their time. */
const ISOLATED = readdirSync(`${root}/packages`)
  .map((name) => `packages/${name}/src`)
  .flatMap((src) =>
    readdirSync(`${root}/${src}`, { recursive: true, encoding: 'utf8' }).map(
      (file) => `${src}/${file}`,
    ),
  )
  .filter((file) => file.endsWith('.test.ts') && !LONG.includes(file))
  .filter((file) => NEEDS_ISOLATION.test(readFileSync(`${root}/${file}`, 'utf8')));

/** The folders of end-to-end tests that are projects of their own. All others make up `e2e`. */
const OWN_PROJECTS = ['smoke', 'packaging', 'bench'];

// The limits end what hangs; a busy machine may take minutes for half a minute's work.
const inProcess = { testTimeout: 300_000 };
const endToEnd = {
  testTimeout: 600_000,
  hookTimeout: 900_000,
  setupFiles: ['packages/taosd/test/keep-failed-logs.ts'],
  globalSetup: ['packages/taosd/test/start-shared-server.ts'],
};

export default defineConfig({
  plugins: [consoleModules],
  ssr: { resolve: resolveFromSource },
  resolve: resolveFromSource,
  test: {
    // One more than there are cores, because end-to-end tests spend a third of their time waiting for timers.
    maxWorkers: availableParallelism() + 1,
    coverage: {
      include: ['packages/*/src/**/*.ts'],
      exclude: ['packages/{sim,testkit}/**', '**/{testing,fixtures}/**', '**/*.bench.ts'],
      reporter: ['text-summary', 'html'],
    },
    // scripts/test.mjs says which projects make up which tier.
    projects: [
      {
        name: 'unit',
        include: [UNIT],
        exclude: [...LONG, ...ISOLATED],
        ...inProcess,
        isolate: false,
      },
      { name: 'isolated', include: ISOLATED, ...inProcess },
      { name: 'long', include: LONG, ...inProcess },
      { name: 'e2e', include: [END_TO_END], exclude: OWN_PROJECTS.map(testsIn), ...endToEnd },
      ...OWN_PROJECTS.map((name) => ({ name, include: [testsIn(name)], ...endToEnd })),
      {
        // Real client programs, which come from the registries.
        name: 'clients',
        include: ['packages/*/clients/**/*.test.ts'],
        ...endToEnd,
        globalSetup: [...endToEnd.globalSetup, 'packages/taosd/clients/downloads.ts'],
      },
    ].map((test) => ({ extends: true as const, test })),
  },
});
