import path from 'node:path';

const SHOWN_FILES = 15;

/** A reporter for Vitest that prints the files with the most CPU time, which packages/testkit/src/note-cost.ts measures. */
export default class SlowestFiles {
  onTestRunEnd(modules) {
    const files = modules
      // A file that failed to load has no measurement.
      .filter((file) => file.meta().cost !== undefined)
      .map((file) => ({ name: path.relative('.', file.moduleId), ...file.meta().cost }))
      .toSorted((a, b) => b.cpuSeconds - a.cpuSeconds);
    const sumOf = (key) => files.reduce((sum, file) => sum + file[key], 0);
    const total = {
      name: `all ${files.length} files`,
      cpuSeconds: sumOf('cpuSeconds'),
      wallSeconds: sumOf('wallSeconds'),
    };
    console.log('slowest files:\n  CPU s  wall s');
    for (const { name, cpuSeconds, wallSeconds } of [...files.slice(0, SHOWN_FILES), total])
      console.log(`${column(cpuSeconds)} ${column(wallSeconds)}  ${name}`);
  }
}

function column(seconds) {
  return seconds.toFixed(0).padStart(7);
}
