import { silentLogger, type FileSystem } from '@tdnode/common';
import { FaultyFileSystem, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ARBITRATOR } from '../core/types.ts';
import { Arbitrator } from './arbitrator.ts';
import { encodeFrameHead } from './frames.ts';

const marks = { commit: 0, final: 0, wanted: 0, sentVersion: 0 };
const heartbeatOf = (term: number): Uint8Array<ArrayBuffer> =>
  encodeFrameHead(2, { kind: 'heartbeat', from: 1, to: ARBITRATOR, term, ...marks });

test.each(['sync', 'rename', 'syncFolder'] as const)(
  'after a failed %s, no response is sent, and the state that a restart finds is durable',
  (operation) => {
    let responses = 0;
    const open = (fs: FileSystem): Arbitrator =>
      new Arbitrator({ fs, logger: silentLogger, folder: '/', send: () => responses++ });
    const disk = new MemoryFileSystem();
    const fs = new FaultyFileSystem(disk);
    const failing = open(fs);
    failing.receive(heartbeatOf(1));
    fs.fail({ operation, code: 'EIO' });
    expect(() => failing.receive(heartbeatOf(2))).toThrow('EIO');
    expect(responses).toBe(1);
    const found = open(disk).state(2);
    expect(open(disk.crash({ data: 'drop', names: 'drop' })).state(2)).toEqual(found);
  },
);
