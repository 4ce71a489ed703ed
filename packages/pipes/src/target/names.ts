/** The names of copies that have made way for others. Pure. */
import { asideSuffix } from '@tdnode/contracts';

/** Such as `pump_old17`, for the table or column with the id 17. */
export function asideName(name: string, id: number, maxBytes: number): string {
  const characters = Array.from(name);
  while (Buffer.byteLength(characters.join('') + asideSuffix(id)) > maxBytes) characters.pop();
  return characters.join('') + asideSuffix(id);
}

/** Whether this is a name from `asideName`. */
export function isAside(name: string, id: number): boolean {
  return name.endsWith(asideSuffix(id));
}

/** Whether a copy has the name that the pipe has given it. A name that a user has chosen stays. */
export function followsSource(name: string, id: number, givenName: string): boolean {
  return name === givenName || isAside(name, id);
}
