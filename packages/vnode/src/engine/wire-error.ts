/** An error in a form that can be posted between threads. */
export interface WireError {
  readonly code: number;
  readonly text: string;
  readonly detail: string | undefined;
  /** For a redirect, the endpoints to try instead. */
  readonly where?: readonly string[];
}
