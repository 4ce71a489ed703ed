#!/usr/bin/env node
// Builds, then runs the tiers of tests that its arguments name. Ends with the slowest files and a line of counts.
//
//   quick      `npm test`: lint, format, unit tests, smoke tests with real processes
//   extended   `npm run test:extended`: long searches, features on servers in process, and the other end-to-end tests
//   packaging  `npm run test:packaging`: the npm package, the image and the systemd service
//   clients    `npm run test:clients`: real connectors and agents
//   full       `npm run test:full`: quick, extended and packaging, with more seeds, rows and variants
//
// With TDNODE_SKIP_NOTHING=1, a test that this machine cannot run is a failure.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const QUICK = ['unit', 'console', 'isolated', 'smoke'];
const EXTENDED = ['long', 'features', 'e2e'];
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
const REPORT = '.test-report.json';

const npmStep = (name, script) => ({ name, command: 'npm', args: ['run', '--silent', script] });

const steps = [npmStep('build and type check', 'build')];
if (projects.includes('unit')) steps.push(npmStep('lint and format', 'lint'));
steps.push({
  name: `tests (${projects.join(', ')})`,
  command: 'node_modules/.bin/vitest',
  args: [
    'run',
    ...projects.map((name) => `--project=${name}`),
    '--reporter=default',
    '--reporter=json',
    `--outputFile.json=${REPORT}`,
  ],
  env: { TDNODE_WHOLE_RUN: '1', TDNODE_FULL: isFull ? '1' : '' },
});

/** Prints the slowest files and the skipped tests from the report, and returns their counts. */
function summarize() {
  if (!existsSync(REPORT)) return { passed: 0, failed: 0, skipped: 0 };
  const report = JSON.parse(readFileSync(REPORT, 'utf8'));
  const { testResults } = report;
  const seconds = ({ startTime, endTime }) => (endTime - startTime) / 1000;
  console.log('\nslowest files:');
  for (const file of testResults
    .toSorted((a, b) => seconds(b) - seconds(a))
    .slice(0, SLOWEST_FILES))
    console.log(`${seconds(file).toFixed(0).padStart(5)} s  ${path.relative(root, file.name)}`);
  for (const { status, fullName, meta } of testResults.flatMap((file) => file.assertionResults))
    if (status === 'skipped' || status === 'pending')
      console.log(`skipped: ${fullName}: ${meta?.why ?? 'no reason given'}`);
  return {
    passed: report.numPassedTests,
    failed: report.numFailedTests,
    skipped: report.numPendingTests,
  };
}

rmSync(REPORT, { force: true });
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
