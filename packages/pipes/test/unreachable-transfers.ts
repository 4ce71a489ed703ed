/** Sources and pipes whose broker and target cannot be reached. */
import { sql, type ServerClient } from '@tdnode/testkit';

/** The settings for a broker and a target at a port where nothing listens. Their secret is `s3cret`. */
export const remotesAt = (port: number) => ({
  mqttBroker: `hall mqtt://u:s3cret@127.0.0.1:${port}`,
  pipeTarget: `centre http://127.0.0.1:${port} token=tdn.u.s3cret`,
});

/** The rows of all sources, and then of all pipes. */
export const listed = async (dnode: ServerClient) => [
  ...(await sql(dnode, 'show sources')),
  ...(await sql(dnode, 'show pipes')),
];

/** Creates `count` sources and as many pipes. */
export async function createTransfers(dnode: ServerClient, count: number): Promise<void> {
  await sql(dnode, 'create database d');
  await sql(dnode, 'create stable d.m (ts timestamp, v int) tags (g int)');
  for (let i = 0; i < count; i++) {
    await sql(dnode, `create source t${i} from hall topic 'a/{b}' into d.r`);
    await sql(dnode, `create pipe t${i} from stable d.m to centre`);
  }
}
