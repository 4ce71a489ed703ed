import {
  DiskHealth,
  MemoryLedger,
  decodeBatch,
  encodeBatch,
  seededRandom,
  silentLogger,
  type Logger,
  type Random,
  type VgId,
} from '@tdnode/common';
import type { Scan } from '@tdnode/query';
import { ARBITRATOR, Arbitrator } from '@tdnode/sync';
import { FaultyFileSystem, ManualClock, MemoryFileSystem, SlowDisk } from '@tdnode/testkit';
import { startLocalEngine } from '../src/engine/local-engine.ts';
import type { EngineClient } from '../src/engine/engine-client.ts';
import type { RunningFragment } from '../src/engine/fragment-runner.ts';
import type { Scheduler } from '../src/engine/port.ts';
import { METERS } from '../src/fixtures/meters.ts';

const STEP_MS = 10;
const ARBITRATOR_TICK_MS = 100;
const VOTES = '/votes';

interface Incarnation {
  isKilled: boolean;
  /** While paused, its tasks and messages stay queued. */
  isPaused?: boolean;
}

interface Timer {
  readonly at: number;
  readonly run: () => void;
  readonly incarnation: Incarnation;
}

/** One dnode of the test. */
export interface TestNode {
  readonly id: number;
  fs: MemoryFileSystem;
  /** The disk as the process sees it, with fault injection. */
  faults: FaultyFileSystem;
  /** The watchdog's verdict; see `watchesDisks`. */
  disk: DiskHealth;
  /** See `hasSlowDisks`. */
  cache: SlowDisk | undefined;
  client: EngineClient;
  incarnation: Incarnation;
}

/** The test's arbitrator, and its disk, which survives restarts. */
interface ArbitratorHost {
  readonly fs: MemoryFileSystem;
  readonly arbitrator: Arbitrator;
  readonly incarnation: Incarnation;
}

/** Yields the first value column of all child tables of a supertable, by default `meters`. */
function* readAll(fragment: { readonly stableUid?: number }, scan: Scan): RunningFragment {
  for (const table of scan.childTables(fragment.stableUid ?? METERS)) {
    const spec = { colIds: [2], from: -Infinity, to: Infinity, descending: false };
    const cursor = scan.open(table, spec);
    try {
      for (let block = cursor.next(); block !== undefined; block = cursor.next())
        yield encodeBatch({ rows: block.rows, columns: [block.column(0)] });
    } finally {
      cursor.close();
    }
  }
}

/**
 * Runs the engines of several dnodes in one thread, with an in-memory network and a manual clock. A
 * killed dnode's engine is never called again; its disk remains, and a new engine may start on it.
 */
export class TestCluster {
  readonly clock = new ManualClock();
  readonly nodes = new Map<number, TestNode>();
  readonly #cut = new Set<string>();
  #soon: { readonly run: () => void; readonly incarnation: Incarnation }[] = [];
  #later: Timer[] = [];
  readonly #logger: Logger;
  readonly #segmentBytes: number | undefined;
  /** Decides which frames are lost. By default none are. */
  dropsFrame: () => boolean = () => false;
  /** How long the frames of dnodes take. */
  delayMs = 0;
  /** Whether the dnodes are configured with an arbitrator. */
  hasArbitrator = false;
  /** Whether the replicas of dnodes started from now on obey `TestNode.disk`. */
  watchesDisks = false;
  /** Whether dnodes started from now on have a simulated cache, whose loads take a step of the clock. */
  hasSlowDisks = false;
  /** Scrub rate of dnodes started from now on, in bytes per second. */
  scrubRate = 0;
  /** Memory ledgers for dnodes started from now on, by id. Others have no limit. */
  readonly ledgers = new Map<number, MemoryLedger>();
  #arbitrator: ArbitratorHost | undefined;

  constructor(logger = silentLogger, segmentBytes?: number) {
    this.#logger = logger;
    this.#segmentBytes = segmentBytes;
  }

  /** Starts a dnode on its previous disk, or on a new one. */
  async start(id: number, isIdentified = true): Promise<TestNode> {
    const known = this.nodes.get(id);
    const fs = known?.fs ?? new MemoryFileSystem();
    if (known === undefined) {
      fs.makeFolder('/data');
      fs.syncAll();
    }
    const incarnation: Incarnation = { isKilled: false };
    const faults = new FaultyFileSystem(fs);
    const disk = DiskHealth.create('/data', 1);
    if (this.watchesDisks) Object.assign(faults, { diskOf: () => disk });
    const cache = this.hasSlowDisks ? new SlowDisk(faults) : undefined;
    const starting = startLocalEngine({
      place: { fs: cache?.fs ?? faults, dataDir: '/data', keepDropped: false },
      clock: this.clock,
      logger: this.#logger,
      scheduler: this.#scheduler(incarnation),
      runFragment: readAll,
      hasArbitrator: () => this.hasArbitrator,
      scrubRate: this.scrubRate,
      ledger: this.ledgers.get(id) ?? MemoryLedger.of(1),
      ...(isIdentified ? { dnodeId: id } : {}),
      ...(this.#segmentBytes === undefined ? {} : { segmentBytes: this.#segmentBytes }),
      random: seededRandom(id * 7919 + this.clock.now()),
    });
    await this.settle();
    const node: TestNode = { id, fs, faults, disk, cache, client: await starting, incarnation };
    node.client.onSend((frame) => {
      const own = { ...frame, bytes: frame.bytes.slice() };
      const task = { incarnation, run: () => this.#deliver(id, own) };
      if (this.delayMs === 0) this.#soon.push(task);
      else this.#later.push({ ...task, at: this.clock.monotonic() + this.delayMs });
    });
    this.nodes.set(id, node);
    await this.settle();
    return node;
  }

  /** Starts the arbitrator on its previous disk, or on a new one. */
  startArbitrator(fs = this.#arbitrator?.fs ?? new MemoryFileSystem()): void {
    fs.makeFolder(VOTES);
    fs.syncAll();
    const incarnation: Incarnation = { isKilled: false };
    const arbitrator = new Arbitrator({
      fs,
      logger: this.#logger,
      folder: VOTES,
      send: (to, parts) => {
        const [bytes] = parts as [Uint8Array<ArrayBuffer>];
        const vgId = new DataView(bytes.buffer).getUint32(0, true) as VgId;
        const frame = { peer: to, vgId, bytes };
        this.#soon.push({ incarnation, run: () => this.#deliver(ARBITRATOR, frame) });
      },
    });
    this.#arbitrator = { fs, arbitrator, incarnation };
    const { later } = this.#scheduler(incarnation);
    const tick = (): void => {
      arbitrator.tick();
      later(ARBITRATOR_TICK_MS, tick);
    };
    later(ARBITRATOR_TICK_MS, tick);
  }

  /** Kills a process and breaks its connections. */
  kill(id: number): void {
    const incarnation =
      id === ARBITRATOR ? this.#arbitrator!.incarnation : this.node(id).incarnation;
    incarnation.isKilled = true;
    for (const node of this.nodes.values())
      if (!node.incarnation.isKilled) node.client.peerLost(id);
    if (this.#arbitrator?.incarnation.isKilled === false) this.#arbitrator.arbitrator.peerLost(id);
  }

  /**
   * Pauses or resumes a process. Its connections stay open, and on resuming it handles queued
   * messages before timers.
   */
  pause(id: number, isPaused: boolean): void {
    this.node(id).incarnation.isPaused = isPaused;
  }

  /** Simulates a power failure, in which unsynced data is randomly kept or lost. */
  cutPower(id: number, random: Random): void {
    this.kill(id);
    const node = this.node(id);
    node.fs = node.fs.crash({ data: 'random', names: 'random', random });
  }

  /** Silently drops all frames between two dnodes. */
  cut(a: number, b: number): void {
    this.#cut.add(`${a}-${b}`).add(`${b}-${a}`);
  }

  /** Removes all partitions. */
  heal(): void {
    this.#cut.clear();
  }

  node(id: number): TestNode {
    return this.nodes.get(id)!;
  }

  /** Runs all tasks that can run without advancing the clock. */
  async settle(): Promise<void> {
    for (let idle = 0; idle < 5;) {
      const tasks = this.#soon;
      this.#soon = [];
      const paused = tasks.filter(({ incarnation }) => incarnation.isPaused === true);
      this.#soon.push(...paused);
      for (const { run, incarnation } of tasks)
        if (!incarnation.isKilled && incarnation.isPaused !== true) run();
      idle = tasks.length === paused.length ? idle + 1 : 0;
      await Promise.resolve();
    }
  }

  /** Advances the clock in steps, running timers and tasks. */
  async advance(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      this.clock.advance(STEP_MS);
      const isDue = ({ at, incarnation }: Timer): boolean =>
        at <= this.clock.monotonic() && incarnation.isPaused !== true;
      const due = this.#later.filter((task) => isDue(task));
      this.#later = this.#later.filter((task) => !isDue(task));
      for (const { run, incarnation } of due) if (!incarnation.isKilled) run();
      for (const { cache, incarnation } of this.nodes.values())
        if (!incarnation.isKilled && incarnation.isPaused !== true) cache?.finishLoads();
      await this.settle();
    }
  }

  /** Awaits a request to a dnode, advancing the clock until it settles. */
  async wait<T>(request: Promise<T>, limitMs = 15_000): Promise<T> {
    let isDone = false;
    const settled = Promise.allSettled([request]);
    void settled.then(() => (isDone = true));
    await this.settle();
    for (let passed = 0; passed < limitMs && !isDone; passed += STEP_MS)
      await this.advance(STEP_MS);
    if (!isDone) throw new Error(`no answer within ${limitMs} ms`);
    return request;
  }

  /** Advances the clock until a dnode is leader and has a commit index. */
  async leader(vgId: VgId, limitMs = 10_000): Promise<TestNode> {
    for (let passed = 0; passed < limitMs; passed += 100) {
      for (const node of this.nodes.values()) {
        if (node.incarnation.isKilled) continue;
        const stats = await this.wait(node.client.vnodes.stats({ vgId })).catch(() => undefined);
        if (stats?.replication?.role === 'master' && stats.replication.commit > 0) return node;
      }
      await this.advance(100);
    }
    throw new Error(`no master within ${limitMs} ms`);
  }

  /** Returns all `current` values that a query on a dnode sees. */
  async values(node: TestNode, vgId: VgId, atLeast?: number): Promise<number[]> {
    const values: number[] = [];
    const read = async (): Promise<void> => {
      for await (const raw of node.client.vnodes.query({ vgId, fragment: {}, atLeast })) {
        const column = decodeBatch(raw).columns[0]!;
        if (column.kind === 'f64') values.push(...column.data);
      }
    };
    await this.wait(read());
    return values;
  }

  #deliver(
    from: number,
    frame: { readonly peer: number; readonly vgId: VgId; readonly bytes: Uint8Array<ArrayBuffer> },
  ): void {
    if (this.#cut.has(`${from}-${frame.peer}`) || this.dropsFrame()) return;
    if (frame.peer === ARBITRATOR) {
      if (this.#arbitrator?.incarnation.isKilled === false)
        this.#arbitrator.arbitrator.receive(frame.bytes.slice());
      return;
    }
    const target = this.nodes.get(frame.peer);
    if (target === undefined || target.incarnation.isKilled) return;
    target.client.receiveFrame(frame.vgId, frame.bytes);
  }

  #scheduler(incarnation: Incarnation): Scheduler {
    return {
      soon: (run) => void this.#soon.push({ run, incarnation }),
      later: (ms, run) => {
        const task = { at: this.clock.monotonic() + ms, run, incarnation };
        this.#later.push(task);
        return () => void (this.#later = this.#later.filter((other) => other !== task));
      },
    };
  }
}
