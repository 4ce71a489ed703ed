/**
 * Carries out a pending password reset with ordinary statements, which the mnode leader commits to
 * its Raft log.
 */
import {
  ROOT_USER,
  errorMessageOf,
  vectorValue,
  type FileSystem,
  type Logger,
  type Clock,
  type Timer,
} from '@tdnode/common';
import type { AdminResult, MnodeService, Session } from '@tdnode/contracts';
import { writeHash, type PasswordHash } from '@tdnode/mnode';
import type { Core } from '../core.ts';
import { readResetRequest, removeResetRequest } from './request.ts';

type Mnode = Pick<MnodeService, 'execute'>;

const RETRY_MS = 1000;
const session: Session = { user: ROOT_USER, db: undefined, timezone: 'UTC', dialect: 2 };

/** The request found in dataDir at the start, if any. Every step can be repeated, and the request is removed last. */
export class PasswordReset {
  readonly #clock: Clock;
  readonly #fs: FileSystem;
  readonly #dataDir: string;
  readonly #logger: Logger;
  readonly #hash: PasswordHash | undefined;
  #lastFailure = '';
  #timer: Timer | undefined;
  #isClosed = false;

  /** Throws StartupError if the request is damaged. */
  constructor({
    config,
    clock,
    logger,
    disks,
  }: Pick<Core, 'config' | 'clock' | 'logger' | 'disks'>) {
    const { fs } = disks;
    const { dataDir } = config;
    this.#clock = clock;
    this.#fs = fs;
    this.#dataDir = dataDir;
    this.#logger = logger;
    this.#hash = readResetRequest(fs, dataDir);
  }

  /**
   * Resolves after the first attempt, so that a dnode that reaches the mnode leader never accepts
   * the old password over REST. A failure is logged and retried in the background.
   */
  async submit(mnode: Mnode): Promise<void> {
    if (this.#hash === undefined) return;
    try {
      const dropped = await resetRoot(mnode, this.#hash);
      removeResetRequest(this.#fs, this.#dataDir);
      this.#logger.warn(
        'DND',
        `root's password was reset by taosd --reset-root-password; tokens dropped: ${dropped}`,
      );
    } catch (error) {
      const failure = errorMessageOf(error);
      if (failure !== this.#lastFailure)
        this.#logger.warn(
          'DND',
          `the reset of root's password is pending and will be retried: ${failure}`,
        );
      this.#lastFailure = failure;
      if (!this.#isClosed) this.#timer = this.#clock.after(RETRY_MS, () => void this.submit(mnode));
    }
  }

  /** Ends the retries; an unfinished request stays for the next start. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }
}

/**
 * The password changes first, so that the old one cannot create a token after the list was read.
 * Returns the number of tokens.
 */
async function resetRoot(mnode: Mnode, hash: PasswordHash): Promise<number> {
  await mnode.execute(`alter user ${ROOT_USER} pass '${writeHash(hash)}'`, session);
  const tokens = rootTokens(await mnode.execute('show tokens', session));
  for (const name of tokens) await mnode.execute(`drop token if exists \`${name}\``, session);
  return tokens.length;
}

/** The first two columns of `show tokens` are the name of a token and its user. */
function rootTokens(result: AdminResult): string[] {
  const names: string[] = [];
  for (const { rows, columns } of result.kind === 'rows' ? result.batches : []) {
    for (let row = 0; row < rows; row++) {
      const [name, user] = columns
        .map((column) => vectorValue(column, row))
        .map((value) => (value instanceof Uint8Array ? Buffer.from(value).toString() : undefined));
      if (name !== undefined && user === ROOT_USER) names.push(name);
    }
  }
  return names;
}
