/** The types of `start`. They are shipped as they are, so they use nothing of Node.js. */

declare global {
  // Declared as by TypeScript's `esnext.disposable`, which a program need not have.
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/** Parameters of taos.cfg by name, with values as they are written there. An array gives several lines. */
export type Settings = Readonly<Record<string, string | number | readonly string[]>>;

/** What `start` runs. */
export interface StartOptions {
  /** The folder for data and logs, which is kept. By default a temporary one, which is removed. */
  readonly dir?: string | undefined;
  /** The size of the cluster. By default that of the cluster in `dir`, or 1. */
  readonly dnodes?: number | undefined;
  /** Parameters of every dnode, such as `{ timezone: 'UTC' }`. */
  readonly settings?: Settings | undefined;
}

/** A running server or cluster. A new one has the user `root` with the password `taosdata`. */
export interface LocalServer {
  /** The first dnode's address for `connect`, REST and the console, such as `http://127.0.0.1:17051`. */
  readonly url: string;
  /** That address of every dnode. */
  readonly urls: readonly string[];
  /** The first dnode's address for PostgreSQL's clients, with the initial login. */
  readonly postgresUrl: string;
  /** The absolute path of the given or temporary folder. */
  readonly dir: string;
  readonly dnodes: readonly LocalDnode[];
  /** Stops all dnodes, and removes the folder if it is temporary. It may be called again. */
  readonly stop: () => Promise<void>;
  /** `stop`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** One server process of a `LocalServer`. */
export interface LocalDnode {
  readonly url: string;
  /** `127.0.0.1:<serverPort>`, its name in `show dnodes` and its address for the shell. */
  readonly endpoint: string;
  /** The folder that holds its `data` and `log`. */
  readonly dir: string;
  /** Undefined while it is stopped. */
  readonly pid: number | undefined;
  /** Ends the process if it runs. `SIGKILL` imitates a crash. */
  stop(signal?: 'SIGTERM' | 'SIGKILL'): Promise<void>;
  /** Starts it again on the same ports, and waits until it is ready, for which a majority must run. */
  start(): Promise<void>;
}
