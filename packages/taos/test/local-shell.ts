import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { endPoint, temporaryFolder, type ServerClient } from '@tdnode/testkit';
import { attemptTool, type ToolResult } from '../../cli/test/local-tools.ts';

/** The shell in the test's own process, without a terminal, and with the taos.cfg of one server. */
export class LocalShell {
  /** The folder in which the shell runs. */
  readonly home = temporaryFolder('shell');
  readonly #config = path.join(temporaryFolder('shell-config'), 'taos.cfg');

  constructor(server: ServerClient) {
    const lines = [`firstEp ${endPoint(server)}`, `serverPort ${server.port}`, 'timezone UTC'];
    writeFileSync(this.#config, `${lines.join('\n')}\n`);
  }

  /** Runs `taos` with `words`, and `input` as standard input if any. */
  run(words: readonly string[], input = ''): Promise<ToolResult> {
    const configured = words.includes('-c') ? words : ['-c', this.#config, ...words];
    return attemptTool('taos', configured, this.home, input);
  }
}
