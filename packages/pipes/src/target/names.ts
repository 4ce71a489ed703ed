/** The names of copies that have made way for others. Pure. */
import { asideSuffix } from '@tdnode/contracts';

/** Whether this is a name from `asideName`. */
export function isAside(name: string, id: number): boolean {
  return name.endsWith(asideSuffix(id));
}

/** Whether a copy has the name that the pipe has given it. A name that a user has chosen stays. */
export function followsSource(name: string, id: number, givenName: string): boolean {
  return name === givenName || isAside(name, id);
}
