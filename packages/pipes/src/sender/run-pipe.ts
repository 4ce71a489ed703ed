/**
 * One run of a pipe. It notes where the feed ends, compares all tables, and follows the feed from
 * there; after a gap in the feed it does the same again. See docs/protocol/pipes.md.
 */
import { Account, errorMessageOf, newOwner } from '@tdnode/common';
import type { FeedLayout, FeedOffsets, Removal, TableCursor } from '@tdnode/contracts';
import type { TransferRun } from '@tdnode/streams';
import { startOffsets } from '@tdnode/taosc';
import { Copier } from './copier.ts';
import { PipeFeed, isGap, type FeedPart } from './pipe-feed.ts';
import { Pipe, type PipeHost } from './pipe.ts';
import { FIRST_TABLE, behind, decodeProgress, encodeProgress } from './progress.ts';

/** How often progress is saved, and vgroups and removals are looked for. */
const ROUND_MS = 900;
/** How often an unchanged progress is saved, which tests the link. */
const IDLE_SAVE_MS = 5000;
/** How often the vnodes are told which WAL they need no longer keep. */
const RELEASE_MS = 10_000;
/** Stopped tables are tried again after this long, and for at most a tenth of the time. */
const RETRY_MS = 3000;
/** A pipe that had everything this long ago has no lag while it waits for rows. */
const CAUGHT_UP_MS = 3 * ROUND_MS;

/** The ends of the feeds at a time, and the removals that were due before. */
interface Goal {
  readonly at: number;
  readonly removals: readonly Removal[];
  /** Undefined while the vgroups are being asked. */
  offsets?: FeedOffsets;
}

/** Copies until the run is aborted or anything fails. */
export async function runPipe(run: TransferRun, host: PipeHost): Promise<void> {
  const { name, db, uid, user, created } = run.definition;
  const { mnode, pool } = host.environment;
  const account = new Account(pool, newOwner(user), run.signal);
  let pipe: Pipe | undefined;
  let copying: PipeRun | undefined;
  try {
    run.setState('connecting');
    const caughtUpAt = (await mnode.feed.streamProgress({ db, uid }))?.completeBefore ?? created;
    run.setLag(caughtUpAt);
    pipe = new Pipe(await mnode.feed.outflow({ name }), host, account, (bytes) =>
      run.count({ bytes }),
    );
    await pipe.connect();
    await pipe.open();
    await (copying = new PipeRun(pipe, run, caughtUpAt)).run();
  } finally {
    await pipe?.close();
    account.close();
    // For the next run's lag. If this fails, that is a few seconds too high.
    if (!run.signal.aborted) await Promise.allSettled([copying?.saveAtSource([])]);
  }
}

class PipeRun {
  readonly #pipe: Pipe;
  readonly #report: TransferRun;
  readonly #copier: Copier;
  #offsets: FeedOffsets = [];
  #cursor: TableCursor | undefined;
  /** What was written before these ms since 1970 has been sent. */
  #caughtUpAt: number;
  #goal: Goal | undefined;
  /** Why the last goal could not be set. */
  #unavailable: string | undefined;
  #savedOrigins = '';
  /** When each periodic task is next due, in monotonic ms. */
  readonly #dueAt = { round: 0, save: 0, release: 0, retry: 0 };

  constructor(pipe: Pipe, report: TransferRun, caughtUpAt: number) {
    this.#pipe = pipe;
    this.#report = report;
    this.#copier = new Copier(pipe, report);
    this.#caughtUpAt = caughtUpAt;
  }

  async run(): Promise<never> {
    const pipe = this.#pipe;
    const progress = decodeProgress(pipe.outflow.definition, pipe.status.progress);
    if (progress === undefined) await this.#startAnew();
    else ({ offsets: this.#offsets, cursor: this.#cursor } = progress);
    for (const name of progress?.pending ?? []) this.#copier.pending.set(name, undefined);
    pipe.onRefresh = async () => {
      if (JSON.stringify(pipe.scope.origins) !== this.#savedOrigins) await this.#save();
    };
    for (;;) {
      if (this.#cursor !== undefined) await this.#compareAll();
      try {
        await this.#follow();
      } catch (error) {
        if (!isGap(error)) throw error;
      }
      this.#report.noteError(
        'the feed lacks changes that were not sent (after feedKeep or feedMaxSize, a restore or a repair), so all tables are compared; check pipe finds corrections that the target has missed',
      );
      await this.#startAnew();
    }
  }

  async #startAnew(): Promise<void> {
    const { db, environment } = this.#pipe;
    const { mnode, vnodes } = environment;
    this.#offsets = await startOffsets(vnodes, await mnode.feed.layout({ db }), 'latest');
    this.#cursor = FIRST_TABLE;
    this.#copier.pending.clear();
    this.#dueAt.release = 0;
    await this.#save();
  }

  async #compareAll(): Promise<void> {
    this.#report.setLag(this.#caughtUpAt);
    for await (const { names, cursor, remaining } of this.#pipe.list(undefined, this.#cursor)) {
      this.#report.setState('copying', `${remaining + names.length} tables left`);
      await this.#copier.compare(names);
      this.#cursor = cursor;
      if (this.#isDue('round', ROUND_MS)) await this.#save();
    }
    this.#cursor = undefined;
    await this.#save();
  }

  /** Reads the next part of the feed while one is sent. */
  async #follow(): Promise<never> {
    const feed = new PipeFeed(this.#pipe, this.#offsets);
    let steps: readonly Promise<FeedPart | void>[] = [];
    try {
      await feed.update();
      this.#report.setState('running');
      for (let part = await feed.next(); ;)
        [part] = await Promise.all((steps = [feed.next(), this.#send(part, feed)] as const));
    } finally {
      for (const step of await Promise.allSettled(steps))
        if (step.status === 'fulfilled') step.value?.release();
      feed.close();
    }
  }

  async #send(part: FeedPart, feed: PipeFeed): Promise<void> {
    const { clock } = this.#pipe.environment;
    this.#report.setLag(this.#caughtUpAt);
    try {
      await this.#pipe.refresh();
      await this.#copier.apply(part.events, part.blocks);
    } finally {
      part.release();
    }
    this.#offsets = part.offsets;
    if (this.#isDue('round', ROUND_MS)) {
      await this.#copier.defineEmpty();
      await this.#retry();
      await this.#save();
      await feed.update();
      await this.#pursueGoal(feed.layout);
    }
    this.#report.setLag(
      clock.now() - this.#caughtUpAt < CAUGHT_UP_MS ? undefined : this.#caughtUpAt,
    );
  }

  async #retry(): Promise<void> {
    const { clock } = this.#pipe.environment;
    const began = clock.monotonic();
    const triesAll = began >= this.#dueAt.retry;
    const due = [...this.#copier.pending].filter(([, reason]) => triesAll || reason === undefined);
    await this.#copier.retry(due.map(([name]) => name));
    if (triesAll) this.#dueAt.retry = began + Math.max(RETRY_MS, 10 * (clock.monotonic() - began));
  }

  /**
   * Once the saved offsets have reached the goal, no row from before its removals can be sent again,
   * so they are carried out. Then the next goal is set.
   */
  async #pursueGoal(layout: FeedLayout): Promise<void> {
    const pipe = this.#pipe;
    const { db, environment } = pipe;
    if (this.#goal !== undefined) {
      const { at, offsets, removals } = this.#goal;
      if (offsets === undefined) return;
      const times = behind(this.#offsets, offsets);
      const lagging = layout.vgroups.flatMap(({ vgId }) => times.get(vgId) ?? []);
      this.#caughtUpAt = Math.max(this.#caughtUpAt, Math.min(at, ...lagging));
      if (lagging.length > 0) return;
      if (removals.length > 0) {
        for (const removal of removals) await this.#copier.remove(removal);
        await this.#save();
        await environment.mnode.feed.dropRemovals({ db, ids: removals.map(({ id }) => id) });
        await pipe.refresh();
      }
    }
    const goal: Goal = (this.#goal = {
      at: environment.clock.now(),
      removals: pipe.outflow.removals,
    });
    void this.#findOffsets(goal);
  }

  /** Runs in the background, so that a vgroup without a leader does not hold up the others. */
  async #findOffsets(goal: Goal): Promise<void> {
    const { db, environment } = this.#pipe;
    try {
      goal.offsets = await startOffsets(
        environment.vnodes,
        await environment.mnode.feed.layout({ db }),
        'latest',
      );
      this.#unavailable = undefined;
    } catch (error) {
      this.#unavailable = `a part of ${db} cannot be read: ${errorMessageOf(error)}`;
      this.#goal = undefined;
    }
  }

  async #save(): Promise<void> {
    const pipe = this.#pipe;
    const { definition } = pipe.outflow;
    const { origins } = pipe.scope;
    const [offsets, pending] = [this.#offsets, [...this.#copier.pending.keys()]];
    const progress = encodeProgress(definition, { offsets, cursor: this.#cursor, pending });
    const isSame =
      Buffer.compare(progress, pipe.status.progress) === 0 &&
      JSON.stringify(origins) === this.#savedOrigins;
    this.#reportProblem();
    if (this.#isDue('save', IDLE_SAVE_MS) || !isSame)
      pipe.status = await pipe.target.save({ origins, progress });
    this.#savedOrigins = JSON.stringify(origins);
    if (this.#isDue('release', RELEASE_MS)) await this.saveAtSource(offsets);
  }

  /** Stores the lag, and lets vnodes remove the WAL before these offsets. */
  saveAtSource(offsets: FeedOffsets): Promise<void> {
    const { outflow, environment } = this.#pipe;
    const { db, uid } = outflow.definition;
    const progress = { offsets, completeBefore: this.#caughtUpAt };
    return environment.mnode.feed.saveStream({ db, uid, isFirst: false, ...progress });
  }

  #reportProblem(): void {
    const [first, ...others] = [...this.#copier.pending].filter(
      ([, reason]) => reason !== undefined,
    );
    const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
    this.#report.setProblem(
      first ? `${first[0]}${more} is stopped: ${first[1]}` : this.#unavailable,
    );
  }

  #isDue(task: 'round' | 'save' | 'release', intervalMs: number): boolean {
    const now = this.#pipe.environment.clock.monotonic();
    if (now < this.#dueAt[task]) return false;
    this.#dueAt[task] = now + intervalMs;
    return true;
  }
}
