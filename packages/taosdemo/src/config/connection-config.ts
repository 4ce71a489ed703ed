/** The connection settings, which are common to all job files. */
import type { Connection } from '../job.ts';
import type { JsonReader } from './json-reader.ts';

/** Reads `host`, `port`, `user`, `password` and `cfgdir`. */
export function connectionOf(json: JsonReader): Connection {
  const configDir = json.text('cfgdir', '');
  return {
    host: json.text('host', '127.0.0.1'),
    port: json.integer('port', 6030, { min: 1, max: 65_535 }),
    user: json.text('user', 'root'),
    password: json.text('password', 'taosdata'),
    configDir: configDir === '' ? undefined : configDir,
  };
}
