/** Waits for the run of a pipe, which may be on another dnode, by the progress that it saves. */
import type { FeedOffsets } from '@tdnode/contracts';
import { startOffsets } from '@tdnode/coordinator';
import { Backlog } from '../sender/backlog.ts';
import type { Pipe } from '../sender/pipe.ts';
import {
  behind,
  decodeProgress,
  isProgressOf,
  newProgress,
  type Progress,
} from '../sender/progress.ts';

/** How often a waiting statement asks again. */
export const POLL_MS = 250;
/** A statement stops waiting for a pipe that has not advanced for this long. */
export const STALLED_MS = 20_000;

/** All that was written and deleted until some moment. */
interface Goal {
  readonly time: number;
  readonly offsets: FeedOffsets;
  readonly lastRemoval: number;
}

/** The pipe must have read its status. */
export class CatchUp {
  /** Whether it has given up, so that a difference may be mere lag. */
  isStalled = false;
  waitedMs = 0;
  readonly #pipe: Pipe;
  readonly #givesUp: boolean;

  constructor(pipe: Pipe, { givesUp }: { readonly givesUp: boolean }) {
    this.#pipe = pipe;
    this.#givesUp = givesUp;
  }

  /** The backlog as it was last read. */
  backlog(): Backlog {
    return new Backlog(this.#progress().backlog);
  }

  /** Waits until the pipe has sent all that was written and deleted so far. */
  async wait(): Promise<void> {
    if (this.isStalled) return;
    const pipe = this.#pipe;
    const { mnode, vnodes, clock } = pipe.environment;
    const began = clock.monotonic();
    await pipe.refresh();
    const offsets = await startOffsets(vnodes, await mnode.feed.layout({ db: pipe.db }), 'latest');
    const goal = { time: clock.now(), offsets, lastRemoval: pipe.outflow.lastRemoval };
    let last = { work: '', seenAt: began };
    while (!this.isStalled) {
      await pipe.readStatus();
      const work = await this.#workBefore(goal);
      if (work === undefined) break;
      if (work !== last.work) last = { work, seenAt: clock.monotonic() };
      const hasStopped =
        pipe.outflow.definition.isPaused || clock.monotonic() - last.seenAt > STALLED_MS;
      this.isStalled = hasStopped && this.#givesUp;
      await clock.sleep(POLL_MS);
    }
    this.waitedMs += clock.monotonic() - began;
  }

  /** A text that changes as the pipe advances; undefined once it has reached the goal. */
  async #workBefore({ time, offsets, lastRemoval }: Goal): Promise<string | undefined> {
    const { db, environment, outflow } = this.#pipe;
    const progress = this.#progress();
    const lagging = behind(progress.offsets, offsets);
    const { vgroups } = await environment.mnode.feed.layout({ db });
    const work = [
      progress.cursor,
      progress.removing,
      ...vgroups.map(({ vgId }) => lagging.get(vgId)),
      outflow.removals.find(({ version }) => version <= lastRemoval)?.id,
      progress.backlog.find(
        ({ state, since }) => (state === 'due' || state === 'suspect') && since <= time,
      ),
    ];
    return work.every((one) => one === undefined) ? undefined : JSON.stringify(work);
  }

  #progress(): Progress {
    const { status, outflow } = this.#pipe;
    const saved = decodeProgress(status.progress);
    return saved !== undefined && isProgressOf(outflow.definition, saved)
      ? saved
      : newProgress(outflow.definition);
  }
}
