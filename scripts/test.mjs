#!/usr/bin/env node
// Builds, then runs the tiers of tests that its arguments name. Ends with the slowest files and a line of counts.
//
//   quick      `npm test`: lint, format, unit tests, smoke tests with real processes
//   extended   `npm run test:extended`: long searches, features on servers in process, and end-to-end tests except the slow ones
//   packaging  `npm run test:packaging`: the npm package, the image and the systemd service
//   clients    `npm run test:clients`: real connectors and agents
//   full       `npm run test:full`: all but the clients, with more seeds, rows and variants
//
// With `--parts`, the other arguments are parts of `.ci/run full` (tiers.mjs), and none means all of them.
// With TDNODE_SKIP_NOTHING=1, a test that this machine cannot run is a failure.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { describeFailureFile, newFailureFile } from '../packages/testkit/src/failure-log.ts';
import { PARTS, TIERS, checkNames } from './tiers.mjs';

const REPORT = '.test-report.json';
const FAILURES = newFailureFile();

const npmStep = (name, script) => ({ name, command: 'npm', args: ['run', '--silent', script] });

function* stepsOf(name, { projects, files = [], env = {}, script }, { isFull }) {
  if (projects.includes('unit')) yield npmStep('lint and format', 'lint');
  yield {
    name: `${name} (${[...projects, ...files].join(', ')})`,
    command: 'node_modules/.bin/vitest',
    args: [
      'run',
      ...files,
      ...projects.map((project) => `--project=${project}`),
      '--reporter=default',
      '--reporter=./scripts/slowest-files.mjs',
      '--reporter=json',
      `--outputFile.json=${REPORT}`,
    ],
    env: { TDNODE_FULL: isFull ? '1' : '', TDNODE_FAILURES: FAILURES, ...env },
    hasReport: true,
  };
  if (script !== undefined) yield npmStep(script, script);
}

function planTiers(names) {
  checkNames('tier', names, TIERS);
  const projects = names.flatMap((name) => TIERS[name]);
  return [...stepsOf('tests', { projects }, { isFull: names.includes('full') })];
}

function planParts(names) {
  checkNames('part', names, PARTS);
  const chosen = names.length === 0 ? Object.keys(PARTS) : names;
  return chosen.flatMap((name) => [...stepsOf(`part ${name}`, PARTS[name], { isFull: true })]);
}

/** Returns whether the step succeeded. */
function run({ name, command, args, env }) {
  const started = Date.now();
  console.log(`\n== ${name}`);
  const { status } = spawnSync(command, args, {
    stdio: 'inherit',
    env: { ...process.env, ...env },
  });
  const seconds = ((Date.now() - started) / 1000).toFixed(1);
  console.log(`== ${name}: ${status === 0 ? 'ok' : 'FAILED'} in ${seconds} s`);
  return status === 0;
}

/** The tests of Vitest's last run. One that crashed has left no report. */
function reportedTests() {
  if (!existsSync(REPORT)) return [];
  const { testResults } = JSON.parse(readFileSync(REPORT, 'utf8'));
  return testResults.flatMap((file) => file.assertionResults);
}

process.chdir(path.resolve(import.meta.dirname, '..'));
const [first = '', ...others] = process.argv.slice(2);
const steps = first === '--parts' ? planParts(others) : planTiers([first, ...others]);

const build = npmStep('build and type check', 'build');
const failures = [];
let tests = [];
for (const step of [build, ...steps]) {
  if (step.hasReport) rmSync(REPORT, { force: true });
  const hasPassed = run(step);
  if (step.hasReport) tests = tests.concat(reportedTests());
  if (!hasPassed) failures.push(step.name);
  // The other steps would test an older build.
  if (!hasPassed && step === build) break;
}

const withStatus = (...wanted) => tests.filter(({ status }) => wanted.includes(status));
const passed = withStatus('passed').length;
const failed = withStatus('failed').length;
const skippedTests = withStatus('skipped', 'pending');
for (const { fullName, meta } of skippedTests)
  console.log(`skipped: ${fullName}: ${meta?.why ?? 'no reason given'}`);
const skipped = skippedTests.length;
if (skipped > 0 && process.env.TDNODE_SKIP_NOTHING === '1') failures.push('tests were skipped');
if (failures.length > 0) console.log(`\nfailed: ${failures.join(', ')}`);
if (existsSync(FAILURES)) console.log(describeFailureFile(FAILURES));
console.log(`\n${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
process.exit(failures.length === 0 && failed === 0 && passed > 0 ? 0 : 1);
