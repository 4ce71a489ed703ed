/** Errors of the importer that the user can correct, by changing the file or with an option. */

/** The file cannot be imported as it is; the message names the cause and the option that settles it. */
export class ImportError extends Error {
  override readonly name = 'ImportError';
}

/** A value and where it is. */
export interface Example {
  readonly text: string;
  readonly line: number;
}

const MAX_SHOWN = 40;

/** A value for a message: quoted, on one line and shortened. */
export function shown(text: string): string {
  return JSON.stringify(text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text);
}
