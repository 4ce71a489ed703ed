/** Finds the configuration file of a shell or tool. */
import fs from 'node:fs';
import path from 'node:path';

/** The file beside taos.cfg that has only the clients' parameters, and that every user may read. */
export const CLIENT_CONFIG = 'client.cfg';

const DEFAULT_FOLDER = '/etc/taos';

/**
 * Returns the file that `-c` names, or taos.cfg in that folder. A user who may not read that taos.cfg
 * gets the `CLIENT_CONFIG` beside it, if there is one. The file need not exist.
 */
export function clientConfigPath(place = DEFAULT_FOLDER): string {
  const isFile = fs.statSync(place, { throwIfNoEntry: false })?.isFile() === true;
  const file = isFile ? place : path.join(place, 'taos.cfg');
  const forClients = path.join(path.dirname(file), CLIENT_CONFIG);
  const isReplaced = path.basename(file) === 'taos.cfg' && isForbidden(file);
  return isReplaced && fs.existsSync(forClients) ? forClients : file;
}

function isForbidden(file: string): boolean {
  try {
    fs.accessSync(file, fs.constants.R_OK);
    return false;
  } catch (error) {
    // Any other error comes again when the caller reads the file.
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}
