import {
  ByteReader,
  ByteWriter,
  CorruptionError,
  dnodeOf,
  replaceFile,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { crc32 } from 'node:zlib';
import {
  ArbitratorCore,
  NEW_ARBITRATOR_STATE,
  type ArbitratorOptions,
  type ArbitratorOutput,
  type ArbitratorState,
} from '../core/arbitrator.ts';
import { ARBITRATOR } from '../core/types.ts';
import { decodeMessage } from '../messages/codec.ts';
import { encodeFrameHead } from './frames.ts';

const MAGIC = 0x42_52_41_54;
const HEADER_BYTES = 8;

/** The dependencies of an `Arbitrator`. */
export interface ArbitratorServices extends ArbitratorOptions {
  readonly fs: FileSystem;
  readonly logger: Logger;
  /** An existing folder for the state files. */
  readonly folder: string;
  readonly send: (dnodeId: number, parts: readonly Uint8Array[]) => void;
}

/**
 * The arbitrator's driver. It keeps one core and one state file per vgroup, and syncs the file
 * before sending any response. A vgroup is registered by its first message.
 */
export class Arbitrator {
  readonly #services: ArbitratorServices;
  readonly #cores = new Map<number, ArbitratorCore>();

  /** Loads the state files. Throws CorruptionError. */
  constructor(services: ArbitratorServices) {
    this.#services = services;
    const { fs, folder } = services;
    // The previous process may have been killed between a rename and its sync, so make the folder
    // durable before reading it.
    fs.syncFolder(folder);
    for (const name of fs.list(folder)) {
      const match = /^vgroup(\d+)$/.exec(name);
      if (match !== null) this.#open(Number(match[1]), readState(fs, `${folder}/${name}`));
    }
  }

  /** The ids of all known vgroups, in ascending order. */
  get vgroups(): number[] {
    return [...this.#cores.keys()].sort((a, b) => a - b);
  }

  /** The stored state of a vgroup, or the initial state if it is unknown. */
  state(vgId: number): ArbitratorState {
    return this.#cores.get(vgId)?.state ?? NEW_ARBITRATOR_STATE;
  }

  /** Handles a frame from a replica. Malformed frames are ignored. */
  receive(frame: Uint8Array<ArrayBuffer>): void {
    const decoded = decodeMessage(new ByteReader(frame));
    if (decoded === undefined || decoded.message.to !== ARBITRATOR) return;
    const { vgId, message } = decoded;
    const core = this.#cores.get(vgId) ?? this.#open(vgId, NEW_ARBITRATOR_STATE);
    this.#execute(vgId, core.step({ kind: 'message', message }));
  }

  /** Advances the timers of all vgroups by one tick. */
  tick(): void {
    for (const [vgId, core] of this.#cores) this.#execute(vgId, core.step({ kind: 'tick' }));
  }

  /** Called when the connection to a dnode breaks. */
  peerLost(dnodeId: number): void {
    for (const [vgId, core] of this.#cores) {
      const { leader } = core;
      if (dnodeOf(leader) === dnodeId)
        this.#execute(vgId, core.step({ kind: 'peerLost', peer: leader }));
    }
  }

  #open(vgId: number, state: ArbitratorState): ArbitratorCore {
    const core = new ArbitratorCore(state, this.#services);
    this.#cores.set(vgId, core);
    return core;
  }

  #execute(vgId: number, { state, messages }: ArbitratorOutput): void {
    const { fs, folder, send } = this.#services;
    if (state !== undefined) writeState(fs, folder, vgId, state);
    for (const message of messages) send(dnodeOf(message.to), [encodeFrameHead(vgId, message)]);
  }
}

function writeState(fs: FileSystem, folder: string, vgId: number, state: ArbitratorState): void {
  const body = new ByteWriter(64);
  body.f64(state.term);
  body.i32(state.votedFor);
  const { members, epoch, era } = state.inSync;
  body.u8(members.length);
  for (const id of members) body.u32(id);
  body.f64(epoch);
  body.f64(era);
  const file = new ByteWriter(64);
  file.u32(MAGIC);
  file.u32(crc32(body.view()));
  file.bytes(body.view());
  replaceFile(fs, `${folder}/vgroup${vgId}`, file.view());
}

function readState(fs: FileSystem, path: string): ArbitratorState {
  const bytes = fs.readFile(path);
  const reader = new ByteReader(bytes);
  const isOurs = reader.u32() === MAGIC && reader.u32() === crc32(bytes.subarray(HEADER_BYTES));
  const term = reader.f64();
  const votedFor = reader.i32();
  const members = Array.from({ length: reader.u8() }, () => reader.u32());
  const inSync = { members, epoch: reader.f64(), era: reader.f64() };
  if (!isOurs || reader.error !== undefined)
    throw new CorruptionError(path, 0, reader.error ?? 'checksum mismatch');
  return { term, votedFor, inSync };
}
