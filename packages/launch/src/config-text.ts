import type { Settings } from './types.ts';

/** Returns the content of a taos.cfg. */
export function configText(settings: Settings): string {
  return Object.entries(settings)
    .flatMap(([name, values]) => [values].flat().map((value) => `${name} ${value}\n`))
    .join('');
}
