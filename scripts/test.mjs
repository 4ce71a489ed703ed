#!/usr/bin/env node
// Builds, then runs the tiers of tests that its arguments name. Ends with the slowest files and a line of counts.
//
//   quick      `npm test`: lint, format, unit tests, smoke tests with real processes
//   extended   `npm run test:extended`: long searches and the other end-to-end tests
//   packaging  `npm run test:packaging`: the npm package, the image and the systemd service
//   clients    `npm run test:clients`: real connectors and agents
//   full       `npm run test:full`: quick, extended and packaging, with more seeds, rows and variants
//
// With TDNODE_SKIP_NOTHING=1, a test that this machine cannot run is a failure.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const QUICK = ['unit', 'isolated', 'smoke'];
const EXTENDED = ['long', 'e2e'];
const TIERS = {
  quick: QUICK,
  extended: EXTENDED,
  clients: ['clients'],
  packaging: ['packaging'],
  full: [...QUICK, ...EXTENDED, 'packaging', 'bench'],
};
const SLOWEST_FILES = 10;

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '..');
process.chdir(root);
const tiers = process.argv.slice(2);
if (tiers.length === 0 || tiers.some((tier) => !Object.hasOwn(TIERS, tier))) {
  console.error(`choose tiers among ${Object.keys(TIERS).join(', ')}`);
  process.exit(2);
}
const isFull = tiers.includes('full');
const projects = tiers.flatMap((tier) => TIERS[tier]);
const quickProjects = projects.filter((name) => QUICK.includes(name));
const otherProjects = projects.filter((name) => !QUICK.includes(name));

/** A step that runs test projects, which import other packages from their 'source' or their 'build'. */
function testStep(names, imports) {
  const report = `.test-report-${imports}.json`;
  // One more than there are cores, because end-to-end tests spend much of their time waiting for timers.
  const workers = `--maxWorkers=${availableParallelism() + 1}`;
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${report}`];
  return {
    name: `tests (${names.join(', ')})`,
    command: 'node_modules/.bin/vitest',
    args: ['run', workers, ...names.map((name) => `--project=${name}`), ...reporters],
    env: { TDNODE_FULL: isFull ? '1' : '', TDNODE_FROM_BUILD: imports === 'build' ? '1' : '' },
    report,
  };
}

const npmStep = (name, script) => ({ name, command: 'npm', args: ['run', '--silent', script] });

const steps = [npmStep('build and type check', 'build')];
// Unit tests share their modules, and must not see a package both as source and as build.
if (quickProjects.length > 0)
  steps.push(npmStep('lint and format', 'lint'), testStep(quickProjects, 'source'));
if (otherProjects.length > 0) steps.push(testStep(otherProjects, 'build'));
const reportFiles = steps.flatMap((step) => step.report ?? []);

/** Prints the slowest files and the skipped tests from the reports, and returns their counts. */
function summarize() {
  const reports = reportFiles
    .filter((file) => existsSync(file))
    .map((file) => JSON.parse(readFileSync(file, 'utf8')));
  const testResults = reports.flatMap((report) => report.testResults);
  const seconds = ({ startTime, endTime }) => (endTime - startTime) / 1000;
  console.log('\nslowest files:');
  for (const file of testResults
    .toSorted((a, b) => seconds(b) - seconds(a))
    .slice(0, SLOWEST_FILES))
    console.log(`${seconds(file).toFixed(0).padStart(5)} s  ${path.relative(root, file.name)}`);
  for (const { status, fullName, meta } of testResults.flatMap((file) => file.assertionResults))
    if (status === 'skipped' || status === 'pending')
      console.log(`skipped: ${fullName}: ${meta?.why ?? 'no reason given'}`);
  const total = (count) => reports.reduce((sum, report) => sum + report[count], 0);
  return {
    passed: total('numPassedTests'),
    failed: total('numFailedTests'),
    skipped: total('numPendingTests'),
  };
}

for (const file of reportFiles) rmSync(file, { force: true });
const failures = [];
for (const step of steps) {
  const { name, command, args } = step;
  const env = { ...process.env, ...step.env };
  const started = Date.now();
  console.log(`\n== ${name}`);
  const { status } = spawnSync(command, args, { stdio: 'inherit', env });
  const seconds = ((Date.now() - started) / 1000).toFixed(1);
  console.log(`== ${name}: ${status === 0 ? 'ok' : 'FAILED'} in ${seconds} s`);
  if (status !== 0) failures.push(name);
  if (status !== 0 && step === steps[0]) break;
}

const { passed, failed, skipped } = summarize();
if (skipped > 0 && process.env.TDNODE_SKIP_NOTHING === '1') failures.push('tests were skipped');
if (failures.length > 0) console.log(`\nfailed: ${failures.join(', ')}`);
console.log(`\n${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
process.exit(failures.length === 0 && failed === 0 && passed > 0 ? 0 : 1);
