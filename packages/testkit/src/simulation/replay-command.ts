/** The variables that decide what a test does. */
const VARIABLES = ['TDNODE_FULL', 'TDNODE_SEED', 'TDNODE_CASES'];

/** The shell command that runs `files` in one simulated process, with the seeds of `environment`. */
export function replayCommand(files: readonly string[], environment: NodeJS.ProcessEnv): string {
  const given = VARIABLES.filter((name) => (environment[name] ?? '') !== '');
  const assignments = given.map((name) => `${name}=${environment[name]}`);
  return [...assignments, 'npx vitest run --maxWorkers=1', ...files].join(' ');
}
