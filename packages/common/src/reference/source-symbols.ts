import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';

/** The names in capitals that the packages' sources use, apart from tests and the table of errors. */
export function symbolsInSources(packagesFolder: string): Set<string> {
  const symbols = new Set<string>();
  for (const entry of readdirSync(packagesFolder, { withFileTypes: true })) {
    if (!entry.isDirectory() || entry.name === 'testcluster') continue;
    const folder = path.join(packagesFolder, entry.name, 'src');
    for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
      if (!file.endsWith('.ts') || file.endsWith('.test.ts') || file === 'errors/codes.ts')
        continue;
      const text = readFileSync(path.join(folder, file), 'utf8');
      for (const [symbol] of text.matchAll(/\b[A-Z][A-Z\d_]+/g)) symbols.add(symbol);
    }
  }
  return symbols;
}
