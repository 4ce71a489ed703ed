/** The shell's output, which keeps sessions independent of the process. */
export interface Screen {
  /** Standard output; resolves when more may be written. */
  write(text: string): Promise<void>;
  /** Standard error. */
  warn(text: string): void;
  /** Whether standard error is a terminal. If so, errors get hints beyond 2.1.2's single line. */
  readonly isTerminal: boolean;
  /** The current width of standard output, if that is a terminal of known size. */
  readonly width: number | undefined;
}
