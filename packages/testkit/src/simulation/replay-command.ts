/** The variables that decide what a test does, besides those of seeds. */
const CHOICE = /^TDNODE_(?:FULL|CASES|ONLY|DATA_SETS|HTTP_WORKERS|MODEL_SECONDS|MODEL_STEPS)$/u;
/** Only the project's prefixes, because another program's seed may be a secret. */
const SEED = /^(?:TDNODE|MNODE|VNODE|SYNC|CATALOG)_(?:\w+_)?SEEDS?$/u;

/** The shell command that runs a test file with the seeds of `environment`. */
export function replayCommand(file: string, environment: NodeJS.ProcessEnv): string {
  const assignments = Object.entries(environment)
    .filter(([name, value = '']) => value !== '' && (CHOICE.test(name) || SEED.test(name)))
    .map(([name, value]) => `${name}=${quoted(value!)}`);
  return [...assignments.toSorted(), 'npx vitest run', file].join(' ');
}

function quoted(value: string): string {
  return /^[\w,.-]+$/u.test(value) ? value : `'${value.replaceAll("'", String.raw`'\''`)}'`;
}
