/** Default folders and the welcome message for a server without a taos.cfg. */
import fs from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { REST_OFFSET, isMissingFile, releaseName, type Config } from '@tdnode/common';
import { MANUAL_URL } from '@tdnode/manual';

/** Whether this user may write into `folder`, or create it. */
function isWritable(folder: string): boolean {
  try {
    fs.accessSync(folder, fs.constants.W_OK | fs.constants.X_OK);
    return true;
  } catch (error) {
    return isMissingFile(error) && isWritable(path.dirname(folder));
  }
}

/**
 * The defaults, with the system's folders replaced by the user's own where these cannot be written.
 * A server in a home folder calls itself `localhost`: a dnode is tied to its name, and a
 * workstation's name often changes or does not resolve. It is a user's trial, so it is closed to
 * the network.
 */
export function withUserFolders(config: Config): Config {
  const own = (name: string): string => {
    const shared = process.env['XDG_DATA_HOME'] ?? '';
    const base = path.isAbsolute(shared) ? shared : path.join(homedir(), '.local/share');
    return path.join(base, 'tdnode', name);
  };
  const logDir = isWritable(config.logDir) ? config.logDir : own('log');
  if (isWritable(config.dataDir)) return { ...config, logDir };
  const firstEp = `localhost:${config.serverPort}`;
  return {
    ...config,
    logDir,
    dataDir: own('data'),
    fqdn: 'localhost',
    listenHost: 'localhost',
    firstEp,
    secondEp: firstEp,
  };
}

/** Returns the lines that are printed once the server is up. */
export function welcomeLines({ configDir, dataDir, logDir, serverPort }: Config): string[] {
  return [
    `${releaseName} is running with default settings (there is no ${path.join(configDir, 'taos.cfg')}).`,
    `  data     ${dataDir}`,
    `  logs     ${logDir}`,
    `  console  http://localhost:${serverPort + REST_OFFSET}  (user root; the initial password is taosdata)`,
    `  manual   http://localhost:${serverPort + REST_OFFSET}${MANUAL_URL}/`,
    '  shell    taos -h localhost',
    'Press Ctrl-C to stop it.',
  ];
}
