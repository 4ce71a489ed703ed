import {
  errorMessageOf,
  type Clock,
  type DiskHealth,
  type FileLister,
  type Logger,
} from '@tdnode/common';
import { surveyFolders, type Survey } from './survey.ts';

/**
 * The pause between surveys, per file or folder that the last one looked up. A lookup takes about
 * 50 µs.
 */
const PAUSE_MS_PER_NAME = { urgent: 1, changed: 20, quiet: 500 } as const;

/** The dependencies of a `Surveyor`. */
export interface SurveyServices {
  readonly lister: FileLister;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Repeats the survey of one disk in the background, more often when its files change. */
export class Surveyor {
  readonly #services: SurveyServices;
  readonly #folders: readonly DiskHealth[];
  #last: Survey = { use: {}, closed: new Map(), names: 0 };
  #lastState = '';
  /** In monotonic ms; Infinity while a survey runs. */
  #endedAt = -Infinity;
  #lastProblem = '';

  constructor(services: SurveyServices, folders: readonly DiskHealth[]) {
    this.#services = services;
    this.#folders = folders;
  }

  /**
   * Returns the last survey, and starts the next if it is due. The caller passes a different
   * `state` whenever the files may have changed, which shortens the pause.
   */
  read(open: ReadonlySet<number>, state: string, isUrgent: boolean): Survey {
    const isChanging = state !== this.#lastState || (this.#last.use.inProgress ?? 0) > 0;
    const pace = isUrgent ? 'urgent' : isChanging ? 'changed' : 'quiet';
    const dueAt = this.#endedAt + this.#last.names * PAUSE_MS_PER_NAME[pace];
    const isDown = this.#folders.some((folder) => folder.isDown);
    if (this.#services.clock.monotonic() >= dueAt && !isDown) void this.#run(open, state);
    return this.#last;
  }

  async #run(open: ReadonlySet<number>, state: string): Promise<void> {
    const { lister, clock, logger } = this.#services;
    const paths = this.#folders.map(({ shared }) => shared.folder);
    this.#endedAt = Infinity;
    this.#lastState = state;
    try {
      this.#last = await surveyFolders(lister, paths, open);
    } catch (error) {
      const problem = `the files in ${paths[0]} were not measured: ${errorMessageOf(error)}`;
      if (problem !== this.#lastProblem) logger.warn('DND', problem);
      this.#lastProblem = problem;
    }
    this.#endedAt = clock.monotonic();
  }
}
