/** Test clusters of real processes on loopback, with one host name and a port per dnode. */
import { PortTakenError } from '@tdnode/launch';
import { until, endPoint, sql, dnodeState, type DnodeState } from '@tdnode/testkit';
import { onTestFinished } from 'vitest';
import { newTaosd, type Settings, type Taosd } from './harness.ts';

/** A cluster under test. `dispose` stops all its dnodes. */
export class TestCluster {
  readonly dnodes: Taosd[] = [];
  readonly #settings: Settings;
  readonly #program: string | undefined;

  /** `program` replaces this checkout's `bin/taosd`. */
  constructor(settings: Settings = {}, program?: string) {
    this.#settings = settings;
    this.#program = program;
  }

  /** The dnode that founded the cluster. */
  get first(): Taosd {
    const [first] = this.dnodes;
    if (first === undefined) throw new Error('the cluster has no dnode yet');
    return first;
  }

  /**
   * Adds a dnode with the cluster's settings plus its own, without starting it. The first one
   * founds the cluster.
   */
  async add(settings: Settings = {}): Promise<Taosd> {
    const [first] = this.dnodes;
    const firstEp: Settings = first === undefined ? {} : { firstEp: endPoint(first) };
    const dnode = await newTaosd({ ...firstEp, ...this.#settings, ...settings }, this.#program);
    this.dnodes.push(dnode);
    return dnode;
  }

  /** Adds and starts a dnode, and waits until it has joined. */
  async join(settings: Settings = {}): Promise<Taosd> {
    const dnode = await this.add(settings);
    if (dnode === this.first) await dnode.startOnFreePorts();
    else {
      await sql(this.first, `create dnode '${endPoint(dnode)}'`);
      try {
        await dnode.start();
      } catch (error) {
        if (!(error instanceof PortTakenError)) throw error;
        await this.#forget(dnode);
        return this.join(settings);
      }
    }
    await this.untilReady(dnode);
    return dnode;
  }

  /** Resolves once `show dnodes` reports the dnode as ready. */
  async untilReady(dnode: Taosd): Promise<void> {
    await until(async () => (await this.stateOf(dnode))?.status === 'ready');
  }

  /** The dnode as `show dnodes` prints it. */
  stateOf(dnode: Taosd): Promise<DnodeState | undefined> {
    return dnodeState(this.first, dnode);
  }

  async #forget(dnode: Taosd): Promise<void> {
    await sql(this.first, `drop dnode '${endPoint(dnode)}'`);
    this.dnodes.splice(this.dnodes.indexOf(dnode), 1);
    await dnode.dispose();
  }

  async dispose(): Promise<void> {
    await Promise.all(this.dnodes.map((dnode) => dnode.dispose()));
  }
}

/** Starts a cluster of `size` dnodes that is stopped when the current test finishes. */
export async function clusterOf(size: number, settings: Settings = {}): Promise<TestCluster> {
  const cluster = new TestCluster(settings);
  onTestFinished(() => cluster.dispose());
  for (let i = 0; i < size; i++) await cluster.join();
  return cluster;
}
