/** The program that plays one history. Its argument is the history, and it prints the outcome, both as JSON. */
import { createHash } from 'node:crypto';
import { simulate } from '@tdnode/testkit/simulation';
import type { History } from './history.ts';
import type { SimulatedOutcome } from './play-simulated.ts';

const history = JSON.parse(process.argv[2]!) as History;
const simulation = simulate(history.seed);
// Modules keep the timers that they find, so they are loaded after those are replaced.
const { closeLeftovers, useCheapHashes } = await simulation.alone(() => import('@tdnode/testkit'));
const { play } = await simulation.alone(() => import('./play.ts'));

useCheapHashes();
const outcome = await play(history);
await closeLeftovers();
const { trace, ...figures } = simulation.end();
// The folder of the backups has a name that no seed decides.
const logs = outcome.logs.replaceAll(/backups-\w+/gu, '');
const digest = createHash('sha256').update(trace).update(logs).digest('hex');
const printed: SimulatedOutcome = { ...outcome, ...figures, digest };
process.stdout.write(JSON.stringify(printed), () => process.exit());
