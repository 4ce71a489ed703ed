/** The variables that decide what a test does. */
const VARIABLES = ['TDNODE_FULL', 'TDNODE_SEED', 'TDNODE_CASES'];

/** The shell command that runs a simulated file with the seeds of `environment`. */
export function replayCommand(file: string, environment: NodeJS.ProcessEnv): string {
  const given = VARIABLES.filter((name) => (environment[name] ?? '') !== '');
  const assignments = given.map((name) => `${name}=${environment[name]}`);
  return [...assignments, 'npx vitest run', file].join(' ');
}
