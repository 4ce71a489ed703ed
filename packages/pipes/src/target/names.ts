/** The names of copies that have made way for others. Pure. */

/** Such as `pump_old17`, for the table or column with the id 17. */
export function asideName(name: string, id: number, maxBytes: number): string {
  const characters = Array.from(name);
  while (Buffer.byteLength(characters.join('') + suffixOf(id)) > maxBytes) characters.pop();
  return characters.join('') + suffixOf(id);
}

export function isAside(name: string, id: number): boolean {
  return name.endsWith(suffixOf(id));
}

/** Whether a copy has the name that the pipe has given it. A name that a user has chosen stays. */
export function followsSource(name: string, id: number, givenName: string): boolean {
  return name === givenName || isAside(name, id);
}

function suffixOf(id: number): string {
  return `_old${id}`;
}
