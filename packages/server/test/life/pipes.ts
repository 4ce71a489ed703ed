/** Pipes from the source to other databases of the same cluster. */
import { pipeToken, targets } from '../../../pipes/test/pipe-harness.ts';
import type { World } from './world.ts';

const withTarget = new WeakSet<World>();

/** Creates a pipe to the database of its own name. */
export async function createPipe(world: World, name: string, clauses: string): Promise<void> {
  if (!withTarget.has(world)) {
    const token = await pipeToken(world.requests.dnode);
    world.configure(targets(`self ${world.cluster.first.rest} token=${token}`));
    withTarget.add(world);
  }
  await world.run(`create pipe ${name} from stable d.m to self.${name}${clauses}`);
}

/** The status and the detail of `check pipe`. */
export async function verdictOf(world: World, name: string): Promise<string> {
  const [{ status, detail } = {}] = await world.list(`check pipe ${name}`);
  return `${String(status)} ${String(detail)}`;
}
