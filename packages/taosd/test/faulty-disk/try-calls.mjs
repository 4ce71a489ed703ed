// Loaded in place of the server. For each message, it tries Node's file calls and reports the names of the errors of those that fail.
import { on } from 'node:events';
import { fsyncSync, writeSync } from 'node:fs';
import fs from 'node:fs/promises';
import { systemCodeOf } from '@tdnode/common';

const [folder, second] = process.env.TDNODE_FAULTY_FOLDERS.split(':');
const byte = Buffer.alloc(1);
await fs.mkdir(folder);
await fs.mkdir(second);
await fs.writeFile(`${folder}/kept`, byte);
const file = await fs.open(`${folder}/unlinked`, 'w+');
await file.write(byte);
await fs.unlink(`${folder}/unlinked`);

let end = 0;
const calls = {
  write: () => file.write(byte, 0, 1, (end += 2)),
  writev: () => file.writev([byte, byte], (end += 2)),
  writeSync: async () => writeSync(file.fd, byte, 0, 1, (end += 2)),
  appendFile: () => fs.appendFile(`${folder}/kept`, byte),
  mkdir: () => fs.mkdir(`${folder}/${end}`),
  overwrite: () => file.write(byte, 0, 1, 0),
  truncate: () => file.truncate(1),
  rename: () => fs.rename(`${folder}/kept`, `${folder}/kept`),
  sync: () => file.sync(),
  datasync: () => file.datasync(),
  fsyncSync: async () => fsyncSync(file.fd),
  read: () => file.read(byte, 0, 1, 0),
  readv: () => file.readv([byte, byte], 0),
  readdir: () => fs.readdir(folder),
  stat: () => fs.stat(folder),
  statfs: () => fs.statfs(folder),
  otherFolder: () => fs.appendFile(`${second}/kept`, byte),
};

process.send('ready');
for await (const _ of on(process, 'message')) {
  const codes = {};
  for (const [name, call] of Object.entries(calls))
    await call().catch((error) => (codes[name] = systemCodeOf(error)));
  process.send(codes);
}
