// Which projects of vitest.config.ts run together. It imports nothing, since .ci/run reads it before the installation.

const QUICK = ['unit', 'console', 'isolated', 'smoke'];
const EXTENDED = ['long', 'features', 'simulated', 'duckdb', 'e2e', 'releases'];

/** The tiers of `npm test` and the `test:*` scripts. */
export const TIERS = {
  quick: QUICK,
  extended: EXTENDED,
  clients: ['clients'],
  packaging: ['packaging'],
  full: [...QUICK, ...EXTENDED, 'slow', 'packaging', 'bench'],
};

/** The parts of `.ci/run full`. Each must end within 40 minutes on two cores. */
export const PARTS = {
  features: { projects: [...QUICK, 'features', 'simulated'] },
  searches: { projects: ['long'] },
  // All 50,000 cases would take half an hour, since they share one thread.
  'duckdb-1': { projects: ['duckdb'], env: { TDNODE_SEED: '0', TDNODE_CASES: '25000' } },
  'duckdb-2': { projects: ['duckdb'], env: { TDNODE_SEED: '25000', TDNODE_CASES: '25000' } },
  processes: { projects: ['e2e'] },
  releases: { projects: ['releases'] },
  slow: { projects: ['slow', 'bench'] },
  packaging: { projects: ['packaging'] },
  clients: { projects: ['clients'] },
  // It checks times, so nothing runs beside its one file or its script.
  timed: {
    projects: ['e2e'],
    files: ['sick-host.test'],
    env: { TDNODE_MODEL_SECONDS: '480' },
    script: 'bench:limits',
  },
};

/** Ends the process unless each name is a key of `known`. `kind` is the word for one of them. */
export function checkNames(kind, names, known) {
  const unknown = names.find((name) => !Object.hasOwn(known, name));
  if (unknown === undefined) return;
  console.error(`there is no ${kind} "${unknown}"; choose among ${Object.keys(known).join(', ')}`);
  process.exit(2);
}
