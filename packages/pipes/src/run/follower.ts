/** Follows the feed. Once a round it also retries the backlog, saves the progress and copies removals. */
import { errorMessageOf } from '@tdnode/common';
import type { FeedLayout, FeedOffsets } from '@tdnode/contracts';
import { startOffsets } from '@tdnode/coordinator';
import { behind } from '../sender/progress.ts';
import type { BackgroundCheck } from './background-check.ts';
import { Changes } from './changes.ts';
import type { Copier } from './copier.ts';
import { restoredVgroups } from './history.ts';
import { PipeFeed, isGap, type FeedPart } from './pipe-feed.ts';
import { copyRemoval } from './removals.ts';
import { Retries } from './retries.ts';
import type { RunState } from './run-state.ts';

/** Why the feed can no longer be followed as it was. */
export type Interruption = 'gap' | 'restore' | 'repair';

/** The ends of the feeds at a time, and the ids of the removals that were due before. */
interface Goal {
  readonly at: number;
  readonly removals: ReadonlySet<string>;
  /** Undefined while the vgroups are being asked. */
  offsets?: FeedOffsets;
}

/** It runs once. */
export class Follower {
  readonly #state: RunState;
  readonly #copier: Copier;
  readonly #check: BackgroundCheck;
  readonly #feed: PipeFeed;
  readonly #changes: Changes;
  readonly #retries: Retries;
  #goal: Goal | undefined;

  constructor(state: RunState, copier: Copier, check: BackgroundCheck) {
    this.#state = state;
    this.#copier = copier;
    this.#check = check;
    this.#feed = new PipeFeed(state.pipe, state.progress.offsets);
    this.#changes = new Changes(state);
    this.#retries = new Retries(state, copier);
  }

  async run(): Promise<Interruption> {
    try {
      return (await this.#interruption()) ?? (await this.#follow());
    } catch (error) {
      if (isGap(error)) return 'gap';
      throw error;
    } finally {
      this.#feed.close();
      await this.#check.stop();
    }
  }

  /** Reads the next part of the feed while one is sent. */
  async #follow(): Promise<Interruption> {
    // Before the pipe is called running, since the target follows renames only of what is defined.
    await this.#changes.defineEmpty();
    await this.#report();
    let reading = this.#feed.next();
    try {
      for (;;) {
        const part = await reading;
        reading = this.#feed.next();
        reading.catch(() => undefined); // thrown by the next iteration, if there is one
        await this.#send(part);
        const interruption = this.#state.isDue('round') ? await this.#round() : undefined;
        if (interruption !== undefined) return interruption;
        this.#state.reportLag({ isIdle: true });
      }
    } finally {
      // The offsets have not passed this part, so it is read again.
      const [unsent] = await Promise.allSettled([reading]);
      if (unsent.status === 'fulfilled') unsent.value.release();
    }
  }

  async #send(part: FeedPart): Promise<void> {
    const state = this.#state;
    state.reportLag({ isIdle: false });
    try {
      await state.pipe.refresh();
      await this.#changes.apply(part);
    } finally {
      part.release();
    }
    state.progress.offsets = part.offsets;
  }

  async #round(): Promise<Interruption | undefined> {
    const interruption = await this.#interruption();
    if (interruption !== undefined) return interruption;
    await this.#changes.defineEmpty();
    // Once a retry has made a copy, only the backlog says that it lacks rows.
    await this.#state.save();
    await this.#retries.step();
    await this.#pursueGoal(this.#feed.layout);
    await this.#check.step();
    await this.#report();
    return undefined;
  }

  /** Unless there is one, new vgroups are read from now on. */
  async #interruption(): Promise<Interruption | undefined> {
    const { pipe, progress } = this.#state;
    const layout = await pipe.environment.mnode.feed.layout({ db: pipe.db });
    if (restoredVgroups(layout, progress.offsets).length > 0) return 'restore';
    if (pipe.notes.repair !== undefined) return 'repair';
    this.#feed.update(layout);
    return undefined;
  }

  async #report(): Promise<void> {
    const { pipe, run, progress } = this.#state;
    // In this order, so that the status has whatever a check has found before it ended.
    const { isCheckDue } = progress;
    await pipe.refresh();
    await this.#state.save();
    if (isCheckDue) run.setState('copying', 'checking the copy');
    else run.setState('running');
  }

  /**
   * Once the saved offsets have reached the goal, no row from before its removals can be sent again,
   * so they are carried out. Then the next goal is set.
   */
  async #pursueGoal(layout: FeedLayout): Promise<void> {
    const state = this.#state;
    const { pipe } = state;
    if (this.#goal !== undefined) {
      const { at, offsets, removals } = this.#goal;
      if (offsets === undefined) return;
      const times = behind(state.progress.offsets, offsets);
      const lagging = layout.vgroups.flatMap(({ vgId }) => times.get(vgId) ?? []);
      state.caughtUpAt = Math.max(state.caughtUpAt, Math.min(at, ...lagging));
      if (lagging.length > 0) return;
      if (removals.size > 0) await this.#copyRemovals(removals);
    }
    this.#goal = {
      at: pipe.environment.clock.now(),
      removals: new Set(pipe.outflow.removals.map(({ id }) => id)),
    };
    void this.#findOffsets(this.#goal);
  }

  async #copyRemovals(ids: ReadonlySet<string>): Promise<void> {
    const { pipe } = this.#state;
    // An undrop may have cancelled some. A later undrop is in the part of the feed that is yet to be sent.
    await pipe.refresh();
    for (const removal of pipe.outflow.removals)
      if (ids.has(removal.id)) await copyRemoval(this.#state, this.#copier, removal);
    await pipe.refresh();
  }

  /** Runs in the background, so that a vgroup without a leader does not hold up the others. */
  async #findOffsets(goal: Goal): Promise<void> {
    const { db, environment } = this.#state.pipe;
    try {
      const layout = await environment.mnode.feed.layout({ db });
      goal.offsets = await startOffsets(environment.vnodes, layout, 'latest');
      this.#state.unavailable = undefined;
    } catch (error) {
      this.#state.unavailable = `a part of ${db} cannot be read: ${errorMessageOf(error)}`;
      this.#goal = undefined; // the next round sets another
    }
  }
}
