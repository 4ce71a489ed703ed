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
const MAX_LISTED = 8;

/** A value for a message: quoted, on one line and shortened. */
export function shown(text: string): string {
  return JSON.stringify(text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text);
}

/** The first few of some values, for a message. */
export function shownList(texts: readonly string[]): string {
  const rest = texts.length > MAX_LISTED ? ` and ${texts.length - MAX_LISTED} more` : '';
  return texts.slice(0, MAX_LISTED).map(shown).join(', ') + rest;
}

/** Turns a decoder's failure into an ImportError. Libraries report bad input with errors of any class. */
export function damagedFile(format: string, cause: unknown): ImportError {
  if (cause instanceof ImportError) return cause;
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new ImportError(`the ${format} cannot be read, and may be cut off or damaged: ${reason}`, {
    cause,
  });
}
