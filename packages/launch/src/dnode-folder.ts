/** The folder of a local cluster. It holds `dnode1`, `dnode2` and so on, each with `data` and `log`. */
import fs from 'node:fs';
import path from 'node:path';

/** The file that a dnode writes into its dataDir when it becomes a member of a cluster. */
const IDENTITY = 'dnode/dnodeCfg.json';
/** The file in which it keeps the endpoints of all members. */
const MEMBERS = 'dnode/dnodeEps.json';
/** A copy of the configuration with which the dnode last ran. */
const LAST_CONFIG = 'last-start.cfg';

/** A dnode's folder, as it was found. */
export interface DnodeFolder {
  readonly dir: string;
  readonly isMember: boolean;
  /** The serverPort by which the cluster knows it. */
  readonly formerPort: number | undefined;
  /** Whether it last ran at this path, and so is no copy. */
  readonly isInPlace: boolean;
}

/** Returns the folders of the members in `dir`, followed by new ones up to `count`. */
export function openFolders(dir: string, count: number | undefined): DnodeFolder[] {
  if (fs.existsSync(path.join(dir, IDENTITY)))
    throw new Error('this is the dataDir of a server; to open it, make it dnode1/data of a folder');
  makeFolder(dir);
  const folders = fs
    .readdirSync(dir)
    .filter((name) => /^dnode\d+$/u.test(name))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .map((name) => inspect(path.join(dir, name)))
    .filter(({ isMember }) => isMember);
  if (count !== undefined && count < folders.length)
    throw new Error(`dnodes is ${count}, but the folder holds a cluster of ${folders.length}`);
  for (let number = 1; folders.length < (count ?? 1); number++) {
    const folder = inspect(path.join(dir, `dnode${number}`));
    makeFolder(folder.dir);
    if (!folder.isMember) folders.push(folder);
  }
  return folders;
}

/** Saves a running dnode's configuration, for its next start and for taosd's offline commands. */
export function recordConfig(dir: string, text: string): void {
  fs.writeFileSync(path.join(dir, LAST_CONFIG), headingOf(dir) + text, { mode: 0o600 });
}

/** Returns the endpoints at which a dnode looks for the members of its cluster. */
export function knownEndpoints(dir: string): string[] {
  const file = path.join(dir, 'data', MEMBERS);
  if (!fs.existsSync(file)) return [];
  const known = JSON.parse(fs.readFileSync(file, 'utf8')) as { dnodeInfos: { endPoint: string }[] };
  return known.dnodeInfos.map(({ endPoint }) => endPoint);
}

function inspect(dir: string): DnodeFolder {
  const file = path.join(dir, LAST_CONFIG);
  const text = fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '';
  const port = /^serverPort (\d+)$/mu.exec(text)?.[1];
  return {
    dir,
    isMember: fs.existsSync(path.join(dir, 'data', IDENTITY)),
    formerPort: port === undefined ? undefined : Number(port),
    isInPlace: text.startsWith(headingOf(dir)),
  };
}

function headingOf(dir: string): string {
  return `# Rewritten at each start of ${JSON.stringify(dir)}\n`;
}

/** Node's recursive mkdir loops forever under /proc. */
function makeFolder(folder: string): void {
  if (!fs.existsSync(path.dirname(folder))) makeFolder(path.dirname(folder));
  try {
    fs.mkdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
}
