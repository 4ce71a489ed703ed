/** The position of a subscription between runs, as a file in the current directory. */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { JobError } from '../job-error.ts';

/** The file has two lines: the resume token, and what was subscribed to. Its methods throw JobError. */
export class ProgressFile {
  readonly path: string;
  readonly #subject: string;

  constructor(name: string, database: string, sql: string) {
    this.path = `taosdemo-subscribe-${encodeURIComponent(name)}.progress`;
    this.#subject = JSON.stringify({ database, sql });
  }

  /** The stored token; undefined if there is none, or if it is of another statement. */
  read(): string | undefined {
    if (!existsSync(this.path)) return undefined;
    const [token, subject] = this.#access(() => readFileSync(this.path, 'utf8')).split('\n');
    return subject === this.#subject ? token : undefined;
  }

  /** Stores a token; undefined removes the file. */
  write(token: string | undefined): void {
    this.#access(() => {
      if (token === undefined) return rmSync(this.path, { force: true });
      writeFileSync(`${this.path}.new`, `${token}\n${this.#subject}\n`);
      renameSync(`${this.path}.new`, this.path);
    });
  }

  #access<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      throw new JobError(`the progress file ${this.path}: ${(error as Error).message}`);
    }
  }
}
