import { readFileSync, readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification, type VitestPluginContext } from 'vitest/node';
import { FailureLog } from './packages/testkit/src/failure-log.ts';
// oxlint-disable-next-line import/no-unassigned-import -- `globalSetup` runs in this process, and needs the hooks
import './scripts/typescript/register.mjs';

/** Node.js loads tests and sources itself. Vite's module runner takes ten times as long, and slows every call between modules. */
const NATIVE = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: ['--import', `${import.meta.dirname}/scripts/typescript/register.mjs`],
};
const resolve = { conditions: ['source', 'node'] };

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

/** A plugin adds the reporter, because `--reporter` replaces those of the configuration. */
const keepFailures = {
  name: 'keep failures',
  configureVitest({ vitest: { config } }: VitestPluginContext): void {
    // Each project calls this, and may have loaded its own copy of the class.
    const isAdded = config.reporters.some((one) => one.constructor.name === FailureLog.name);
    if (!isAdded) config.reporters.push(new FailureLog());
  },
};

const UNIT = 'packages/*/src/**/*.test.ts';
/** The console is built for browsers, so only Vite can load it. */
const CONSOLE = 'packages/console/src/**/*.test.ts';
/** Tests that run the build, in real processes or threads. */
const END_TO_END = [
  'packages/taosd/test/**/*.test.ts',
  'packages/vnode/test/engine-threads.test.ts',
];
/** Tests of a feature on a whole server, which `@tdnode/testcluster` runs in their own process. */
const FEATURES = 'packages/*/test/**/*.test.ts';
/** Those of them that run in virtual time, from a seed. */
const SIMULATED = 'packages/*/test/**/*.sim.test.ts';
const DUCKDB = 'packages/query/test/duckdb/*.test.ts';
const testsIn = (folder: string): string => `packages/taosd/test/${folder}/**/*.test.ts`;

/** In-process tests that search or sweep for more than a few seconds. */
const LONG = [
  'common/src/names/name-map',
  'common/src/time/zone',
  'mnode/src/auth/credentials',
  'mnode/src/balance/moves',
  'mnode/src/balance/planner',
  'mnode/src/balance/simulation',
  'mnode/src/cluster/maintenance',
  'mnode/src/durability',
  'mnode/src/sdb/integrity',
  'protocols/src/any-bytes',
  'protocols/src/telegraf/metric',
  'query/src/exec/*oracle',
  'query/src/exec/costly-statements',
  'query/src/exec/shapes',
  'query/test/zoned-buckets',
  'rpc/src/auth/cluster-secret',
  'sim/src/catalog',
  'sim/src/differential/differential',
  'sim/src/sim',
  'sql/src/fuzz',
  'sql/src/parse-cache/parse-cache',
  'sync/src/core/simulation',
  'coordinator/src/merge/run-merge',
  'testkit/src/failure-log',
  'tsdb/src/store/store.crash',
  'tsdb/src/store/store.property',
  'vnode/src/integrity/damage',
  'vnode/src/vnode-crash',
  'websocket/src/bind-message',
].map((name) => `packages/${name}.test.ts`);

/** What a test file does that needs a process of its own: it replaces timers or methods, or inspects V8. */
const NEEDS_ISOLATION = /\bvi\.(?:useFakeTimers|spyOn|stub\w+)\(|'node:v8'/u;
const root = import.meta.dirname;

/** All other unit tests share a process and its modules, which halves their time. */
const ISOLATED = readdirSync(`${root}/packages`, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => `packages/${name}/src`)
  .flatMap((src) =>
    readdirSync(`${root}/${src}`, { recursive: true, encoding: 'utf8' }).map(
      (file) => `${src}/${file}`,
    ),
  )
  .filter((file) => file.endsWith('.test.ts') && !LONG.includes(file))
  .filter((file) => NEEDS_ISOLATION.test(readFileSync(`${root}/${file}`, 'utf8')));

/** The folders of end-to-end tests that are projects of their own. All others make up `e2e` and `slow`. */
const OWN_PROJECTS = ['smoke', 'releases', 'packaging', 'bench'];

/**
 * The project `slow`: end-to-end tests that only the full run has. A costly file belongs here unless
 * its subject is a server's kill, failover, sick disk or upgrade, or it is the smoke test of a program
 * or of the console. `model/model` is here because the simulated model of a cluster's life has its faults.
 */
const FULL_ONLY = [
  'access/{certificate-reload,listen-host,security}',
  'admission/mixes',
  'backup/backup-s3',
  'cluster/{clocks,cluster,entrypoint,founding,http-threads,one-host-down,thread-links}',
  'console/{console,console-import,console-operations,console-transfers}',
  'console/{console-links,console-parquet}',
  'feed/subscribers',
  'hosts/{host-scripts,install,mistakes,netlab-cluster,take-over,tutorials,two-hosts}',
  'library/{connect,many-customers}',
  'model/{model,unread-damage}',
  'monitoring/{debug-flags,faults,monitoring,prometheus-rules,promql-page}',
  'proxies/proxies',
  'server/{bare-system,container-variables,corpus,idle,launcher,lifecycle}',
  'server/{memory-limit,neighbours,offline-commands,rude-clients,start}',
  'storage/{damage,disks,power-cuts}',
  'tools/{shell,taosdemo,taosdemo-subscribe,taosdump}',
  'transfers/{mqtt,pipe-processes,reload,transfers}',
].map((name) => `packages/taosd/test/${name}.test.ts`);

/** Files that may take a minute or more. Without timings, Vitest starts the largest first, and many of these are small. */
const SLOW =
  /\/packages\/(?:sim|server\/test\/life|query\/test\/duckdb|taosd\/test\/(?:hosts|model|packaging|releases))\//u;

/** Starts the slow files first, so that no core is idle while the last of them ends. */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const isSlow = ({ project, moduleId }: TestSpecification): boolean =>
      project.name !== 'unit' && SLOW.test(moduleId);
    return [...sorted.filter(isSlow), ...sorted.filter((file) => !isSlow(file))];
  }
}

/** The first setup file, so that it measures the hooks of the others too. */
const NOTE_COST = 'packages/testkit/src/note-cost.ts';
const COMMON_SETUP = [NOTE_COST, 'packages/testkit/src/property-seed.ts'];

// The limits end what hangs; a busy machine may take minutes for half a minute's work.
const inProcess = {
  ...NATIVE,
  testTimeout: 300_000,
  hookTimeout: 300_000,
  setupFiles: [...COMMON_SETUP, 'packages/testkit/src/setup.ts'],
};
const endToEnd = {
  ...NATIVE,
  testTimeout: 600_000,
  hookTimeout: 900_000,
  setupFiles: [...COMMON_SETUP, 'packages/taosd/test/keep-failed-logs.ts'],
  globalSetup: ['packages/taosd/test/start-shared-server.ts'],
};

const consoleProject = {
  plugins: [consoleModules],
  resolve,
  ssr: { resolve },
  test: { name: 'console', include: [CONSOLE], setupFiles: COMMON_SETUP, isolate: false },
};

const nodeProjects = [
  {
    name: 'unit',
    include: [UNIT],
    exclude: [...LONG, ...ISOLATED, CONSOLE],
    ...inProcess,
    isolate: false,
  },
  { name: 'isolated', include: ISOLATED, exclude: [CONSOLE], ...inProcess },
  { name: 'long', include: LONG, ...inProcess, isolate: false },
  {
    name: 'features',
    include: [FEATURES],
    exclude: [...END_TO_END, ...LONG, SIMULATED, DUCKDB],
    ...inProcess,
    isolate: false,
  },
  {
    // Each file has its own process. In a shared one, its course would depend on the files before it,
    // and which files those are depends on the machine's speed.
    name: 'simulated',
    include: [SIMULATED],
    ...inProcess,
    runner: 'packages/testkit/src/simulation/runner.ts',
  },
  { name: 'duckdb', include: [DUCKDB], ...inProcess },
  {
    name: 'e2e',
    include: END_TO_END,
    exclude: [...OWN_PROJECTS.map(testsIn), ...FULL_ONLY],
    ...endToEnd,
  },
  { name: 'slow', include: FULL_ONLY, ...endToEnd },
  ...OWN_PROJECTS.map((name) => ({ name, include: [testsIn(name)], ...endToEnd })),
  {
    // Real client programs, which come from the registries.
    name: 'clients',
    include: ['packages/*/clients/**/*.test.ts'],
    ...endToEnd,
    globalSetup: [...endToEnd.globalSetup, 'packages/taosd/clients/downloads.ts'],
  },
];

export default defineConfig({
  plugins: [keepFailures],
  test: {
    // One more than there are cores, because many tests spend much of their time waiting.
    maxWorkers: availableParallelism() + 1,
    sequence: { sequencer: SlowFirst },
    coverage: {
      include: ['packages/*/src/**/*.ts'],
      exclude: [
        'packages/{sim,testcluster,testkit}/**',
        '**/{testing,fixtures}/**',
        '**/*.bench.ts',
      ],
      reporter: ['text-summary', 'html'],
    },
    // scripts/tiers.mjs says which projects make up which tier.
    projects: [consoleProject, ...nodeProjects.map((test) => ({ test }))],
  },
});
