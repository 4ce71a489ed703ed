/**
 * How a vnode repairs its own damaged files and helps other replicas repair theirs
 * (docs/operate/recovery.md).
 *
 * A hole is a range of tables and times whose rows were lost with a corrupt segment, and a patch is
 * a set of segments with another replica's rows for some holes. Placeholders are an empty store and
 * empty metadata, with which the replica keeps voting. A refill is any transfer of files that
 * repairs such damage. The scrub verifies checksums in the background.
 *
 * | damaged | remedy |
 * |---|---|
 * | a segment | the store keeps its readable blocks, and another replica sends a patch for the holes |
 * | the manifest or the table metadata, while open | rewritten from memory |
 * | the table metadata, when opened | placeholders stand in, and another replica sends its metadata |
 * | the manifest, when opened | placeholders stand in, and another replica sends all its files |
 *
 * Only a replica without holes sends all its files; if none can, the manifest is rebuilt. A hole is
 * accepted once `taosd --repair` has reported its rows as lost. It is then dropped if no replica
 * can fill it.
 */
import {
  CorruptionError,
  NoRoomError,
  REPAIR_ADVICE,
  isSystemError,
  type Clock,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import type { DamageReport, VerificationReport } from '@tdnode/contracts';
import type {
  RefillMachine,
  Replica,
  ReplicaId,
  SnapshotSource,
  StagedFile,
  Supply,
} from '@tdnode/sync';
import { withLoadedFiles, type PatchRequest, type Store } from '@tdnode/tsdb';
import type { MetaStore } from '../meta/meta-store.ts';
import { installFiles } from '../replication/install.ts';
import { openSnapshot } from '../replication/snapshot.ts';
import { UNDO_FOLDER } from '../undo/undo-files.ts';
import type { UndoLog } from '../undo/undo-log.ts';
import { hasOtherHoles, keepReplaced } from './keep-replaced.ts';
import { partOf, rebuiltMark, removeRebuiltMark } from './open-files.ts';
import { PatchWriter } from './patch-writer.ts';
import { planRebuild } from './rebuild-manifest.ts';
import { decodeRefillRequest, encodeRefillRequest, type RefillRequest } from './refill-request.ts';
import { Scrub } from './scrub.ts';
import { Verification } from './verification.ts';

/**
 * Average rate at which the table metadata is verified, in bytes per ms. It is verified in one
 * step, so large metadata is verified rarely.
 */
const META_SCRUB_RATE = 20;
/** Delay after a repair failed with an I/O error. */
const RETRY_MS = 1000;
/**
 * A flush that another replica waits for is considered impossible if its versions are not final
 * after this long.
 */
const FINAL_WAIT_MS = 5000;
/**
 * How long a verification waits for its flush before it completes without it. Removing a replica
 * needs a verification, and must work even if a full disk prevents flushes.
 */
const VERIFY_FLUSH_MS = 30_000;
/** A leader whose files cannot be restored tries to transfer leadership at this interval. */
const RESIGN_MS = 5000;
/** Maximum number of files named in a report. */
const REPORTED_FILES = 8;

/** The parts of a vnode that its healer uses. */
export interface HealerHost {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly config: { readonly vgId: number };
  readonly replica: Replica;
  readonly store: Store;
  readonly metaStore: MetaStore;
  readonly undo: UndoLog;
  readonly appliedVersion: number;
  /** Set if `store` and `metaStore` are placeholders: the error from opening the real files. */
  readonly openError: CorruptionError | undefined;
  hasWork: boolean;
  /** Closes metadata and store, calls `between` to modify their files, and reopens them. */
  reopenFiles(between: () => void): void;
}

/** Finds, reports and repairs the damage of one vnode. */
export class VnodeHealer implements RefillMachine {
  readonly scrub: Scrub;
  readonly #fs: FileSystem;
  readonly #folder: string;
  readonly #host: HealerHost;
  /** The current refill request, encoded, and the damage that caused it. */
  #request:
    | { readonly cause: PatchRequest | CorruptionError; readonly bytes: Uint8Array }
    | undefined;
  /** The refill request that no other replica could satisfy. */
  #unsatisfiedRequest: Uint8Array | undefined;
  #hasLoggedOpenError = false;
  #isMetaCorrupt = false;
  #metaScrubAt = -Infinity;
  #retryAt = -Infinity;
  /** Another replica is waiting for a flush up to this version. */
  #wantedVersion = 0;
  #wantedSince = 0;
  #resignAt = -Infinity;
  readonly #writers = new Set<PatchWriter>();
  #lastPatchNumber = 0;
  /** Whether the last patch did not fit on the disk. The other replica keeps asking for it. */
  #patchLacksRoom = false;
  #repairs = 0;
  #verification: Verification | undefined;

  constructor(fs: FileSystem, folder: string, host: HealerHost) {
    this.#fs = fs;
    this.#folder = folder;
    this.#host = host;
    this.scrub = new Scrub(host.clock, () => host.store.inBackground(this.#verifyAll()));
    for (const name of fs.list(folder))
      if (name === 'refill' || name.startsWith('patch-')) fs.removeFolder(`${folder}/${name}`);
    this.#logOpenError();
  }

  get stagingFolder(): string {
    return `${this.#folder}/refill`;
  }

  /** Refills that restored data since the vnode was opened. */
  get repairs(): number {
    return this.#repairs;
  }

  /** Whether a flush should begin although memory is not full. */
  get needsFlush(): boolean {
    const { store, appliedVersion } = this.#host;
    const wanted = this.#isMetaCorrupt ? Infinity : this.#wantedVersion;
    return store.flushedVersion < Math.min(wanted, appliedVersion);
  }

  /** Returns undefined if no damage is known. */
  report(): DamageReport | undefined {
    const { openError, store, replica } = this.#host;
    const files = [
      ...(openError === undefined ? [] : [openError.file.slice(this.#folder.length + 1)]),
      ...(this.#isMetaCorrupt ? ['meta'] : []),
      ...store.healer.damagedFiles.map((name) => `tsdb/${name}`),
    ];
    if (files.length === 0) return undefined;
    const isBeyondRepair =
      replica.isAlone || (this.#isRequestUnsatisfiable && !store.healer.hasCorruptSegment);
    return { files: files.slice(0, REPORTED_FILES), count: files.length, isBeyondRepair };
  }

  /** Starts or polls a verification of all files. Damage that it finds is repaired like any other. */
  verify(restarts: boolean): VerificationReport {
    const { clock, store, openError } = this.#host;
    if (restarts || this.#verification === undefined || this.#verification.state === 'failed')
      this.#verification = this.#beginVerification();
    const { start, state, percent } = this.#verification;
    // The WAL is not verified. Instead a flush writes its rows, which are also in memory, to new
    // files.
    const canFlush =
      store.flushError === undefined && clock.monotonic() - start.at < VERIFY_FLUSH_MS;
    const isFlushing = canFlush && this.#requestFlush(start.version);
    const isComplete = state === 'read' && !isFlushing && openError === undefined;
    const damaged = this.report();
    return { isComplete, percent, ...(damaged && { damaged }) };
  }

  #beginVerification(): Verification {
    const { clock, store, appliedVersion: version } = this.#host;
    this.#verification?.cancel();
    this.#metaScrubAt = -Infinity;
    this.#host.hasWork = true;
    const start = { at: clock.monotonic(), version, fileBytes: store.stats().fileBytes };
    return new Verification(start, store.inBackground(this.#verifyAll()));
  }

  /** If `error` is a CorruptionError, tells the store and schedules a repair. */
  noteError(error: unknown): void {
    if (!(error instanceof CorruptionError)) return;
    this.#host.store.healer.reportCorruption(error);
    this.#host.hasWork = true;
  }

  /**
   * Called when a file that this replica sent in a snapshot did not match its checksum. Verifies
   * the table metadata, gives up an undo file, or reports the file to the store for repair.
   */
  noteCorrupt(name: string): void {
    const [folder, file = ''] = name.split('/');
    if (folder === 'meta') this.#verifyMeta();
    else if (folder === UNDO_FOLDER) this.#host.undo.giveUp(parseInt(file), `${name} is corrupt`);
    else this.noteError(new CorruptionError(`${this.#folder}/${name}`, 0, 'wrong file checksum'));
  }

  /** Performs due repairs. Throws on I/O errors. */
  tick(): void {
    const { clock, store, replica, metaStore, openError } = this.#host;
    this.#logOpenError();
    store.healer.isSalvageEnabled = !replica.isAlone;
    if (
      openError !== undefined &&
      this.#isRequestUnsatisfiable &&
      clock.monotonic() >= this.#resignAt
    ) {
      this.#resignAt = clock.monotonic() + RESIGN_MS;
      replica.resign();
    }
    const isDamagedAndAlone =
      replica.isAlone && (openError !== undefined || store.healer.holes.length > 0);
    if (!(isDamagedAndAlone || this.#isMetaCorrupt) || clock.monotonic() < this.#retryAt) return;
    const retryAt = clock.monotonic() + RETRY_MS;
    try {
      if (isDamagedAndAlone) this.exhausted();
      if (!this.#isMetaCorrupt || !metaStore.rewrite()) return;
      this.#isMetaCorrupt = false;
      this.#log('info', 'the table metadata was rewritten from memory');
    } catch (error) {
      this.#retryAt = retryAt;
      throw error;
    }
  }

  /** Writes patches and verifies files until `deadline` (monotonic ms); returns whether there is more to do. */
  runSlice(deadline: number): boolean {
    const { clock } = this.#host;
    do {
      if (!this.#step()) return false;
    } while (clock.monotonic() < deadline);
    return true;
  }

  /** Cancels background work. Called before the store and the metadata are closed. */
  stop(): void {
    for (const writer of this.#writers) this.#cancel(writer);
    this.scrub.stop();
    this.#verification?.cancel();
    this.#verification = undefined;
    this.#isMetaCorrupt = false;
  }

  /**
   * Pins all files as a snapshot. Returns undefined while one of them is corrupt. Only a replica
   * gets the undo log, which a new vgroup or a backup could not use.
   */
  openSnapshot(reader: 'replica' | 'image' = 'replica'): SnapshotSource | undefined {
    const { store, openError, undo } = this.#host;
    if (openError !== undefined || store.healer.hasCorruptSegment) return undefined;
    this.#verifyMeta();
    if (this.#isMetaCorrupt) return undefined;
    const version = store.flushedVersion;
    const undoFiles = reader === 'replica' ? { undo: undo.pin(version) } : {};
    const pinned = { version, segments: store.pinSegments(), ...undoFiles };
    return openSnapshot({ fs: this.#fs, folder: this.#folder, ...pinned });
  }

  request(): Uint8Array | undefined {
    const { openError, store } = this.#host;
    const cause = openError ?? store.healer.request();
    if (cause === undefined) return undefined;
    if (this.#request?.cause !== cause) {
      const request: RefillRequest =
        cause instanceof CorruptionError
          ? { kind: this.#kindFor(cause), holes: [], minVersion: store.flushedVersion }
          : { kind: 'patch', ...cause };
      this.#request = { cause, bytes: encodeRefillRequest(request) };
    }
    return this.#request.bytes;
  }

  /**
   * The fallback request for a replica that lags too far to fill the holes completely, and whose
   * files are about to be replaced by a snapshot. It asks for whatever rows that replica has,
   * provided that it has applied the last delete.
   */
  partialRequest(): Uint8Array | undefined {
    const request = this.#host.store.healer.request();
    if (request === undefined) return undefined;
    const { holes, deleteVersion } = request;
    return encodeRefillRequest({ kind: 'partialPatch', holes, minVersion: deleteVersion });
  }

  /** Whether there are holes, and `taosd --repair` has reported all of them as lost. */
  get isLossAccepted(): boolean {
    const { holes } = this.#host.store.healer;
    return holes.length > 0 && holes.every(({ isAccepted }) => isAccepted);
  }

  /**
   * Called before a snapshot replaces all files and the WAL. Keeps a copy of this replica's files
   * if the snapshot has holes that they do not. Throws on I/O errors.
   */
  beforeSnapshot(files: readonly StagedFile[], version: number): void {
    const { replica, store } = this.#host;
    if (replica.lastVersion === 0 || !hasOtherHoles(this.#fs, files, store.healer.holes)) return;
    const kept = keepReplaced(this.#fs, this.#folder, version);
    this.#log(
      'warn',
      `the snapshot lacks rows that this replica may have: its files stay in ${kept}`,
    );
  }

  /**
   * Called when replica `from` starts sending the requested files. Transfers leadership to it if
   * this leader has no usable files and so can serve nothing.
   */
  offered(from: ReplicaId): void {
    const { openError, replica } = this.#host;
    if (openError !== undefined && replica.role === 'master') replica.transfer(from);
  }

  install(
    files: readonly StagedFile[],
    version: number,
    from: ReplicaId,
  ): ReturnType<RefillMachine['install']> {
    const { replica, store, appliedVersion } = this.#host;
    const { cause } = this.#request!;
    const hasPlaceholders = cause instanceof CorruptionError;
    // Table metadata can be installed even if it is ahead of this replica, because
    // `MetaStore.apply` ignores versions that are already saved.
    const isMeta = hasPlaceholders && this.#kindFor(cause) === 'meta';
    if (!isMeta && version > Math.min(appliedVersion, replica.flushableVersion)) return 'later';
    const before = this.report()!.files.join(', ');
    if (isMeta) {
      const install = (): void => installFiles(this.#fs, this.#folder, files, ['meta']);
      this.#reload(store.flushedVersion, install);
    } else if (hasPlaceholders) {
      this.#reload(version, () => installFiles(this.#fs, this.#folder, files));
    } else {
      const paths = new Map(files.map(({ name, path }) => [name, path]));
      // A patch that is outdated or adds nothing does not count as a repair. The result is still
      // `merged`, which only means that the refill continues with the remaining holes.
      if (!store.healer.applyPatch(cause, (name) => paths.get(name)!)) return 'merged';
    }
    this.#repairs++;
    this.#host.hasWork = true;
    const outcome = this.request() === undefined ? 'restored' : 'partly restored';
    this.#log('info', `${before}: ${outcome} from replica ${from}`);
    return hasPlaceholders ? 'replaced' : 'merged';
  }

  /**
   * Called when no other replica can satisfy the request. Falls back to a local remedy: serves the
   * files that `taosd --repair` rebuilt, drops the accepted holes, or rebuilds the manifest. If
   * none applies, marks the request as unsatisfiable.
   */
  exhausted(): void {
    const { store, openError } = this.#host;
    const files = this.report()!.files.join(', ');
    if (openError !== undefined && this.#hasRebuiltMark) {
      this.#log('warn', 'no other replica has usable files: serving those that --repair rebuilt');
      const part = partOf(this.#folder, openError);
      this.#reload(store.flushedVersion, () => removeRebuiltMark(this.#fs, this.#folder, part));
    } else if (store.healer.acceptLoss()) {
      this.#log('warn', `${files}: no other replica has the rows that --repair reported as lost`);
    } else if (!this.#isRequestUnsatisfiable && !this.#rebuildManifest()) {
      this.#unsatisfiedRequest = this.request();
      this.#log('error', `${files}: no other replica can restore this; ${REPAIR_ADVICE}`);
    }
  }

  supply(bytes: Uint8Array, to: ReplicaId): Supply {
    const request = decodeRefillRequest(bytes);
    if (request === undefined) return { poll: () => 'declined', cancel: () => {} };
    const { kind, minVersion } = request;
    const flushTo = kind === 'partialPatch' ? this.#host.appliedVersion : minVersion;
    let writer: PatchWriter | undefined;
    const poll = (): ReturnType<Supply['poll']> => {
      const { openError, store } = this.#host;
      if (openError !== undefined) return this.#respondWithoutFiles(request, to);
      if (store.healer.hasCorruptSegment && writer === undefined) return 'waiting';
      // This replica's files have holes, and would replace the requester's segments, which may
      // still have those rows.
      if (kind === 'allFiles' && store.healer.holes.length > 0) return 'declined';
      if (this.#host.appliedVersion < minVersion) return 'behind';
      if (this.#requestFlush(flushTo)) return 'waiting';
      if (store.flushedVersion < minVersion) return 'behind';
      if (kind === 'meta') return this.#openMeta() ?? 'waiting';
      if (kind === 'allFiles') return this.openSnapshot() ?? 'waiting';
      writer ??= this.#beginPatch(request);
      if (!this.#writers.has(writer)) return 'waiting';
      if (!writer.isWritten) return 'working';
      this.#writers.delete(writer);
      return writer.open();
    };
    return { poll, cancel: () => writer && this.#cancel(writer) };
  }

  /**
   * Responds to a refill request while this replica's own files are unusable. This replica can
   * supply nothing, but responds `waiting` to a patch request while it may still recover its files.
   */
  #respondWithoutFiles({ kind, holes }: RefillRequest, to: ReplicaId): 'waiting' | 'declined' {
    // A request with an accepted hole is never declined: the requester would drop that hole for
    // good, although this replica's segments may still have the rows.
    if (holes.length > 0)
      return this.#isRequestUnsatisfiable && !holes.some((hole) => hole.isAccepted)
        ? 'declined'
        : 'waiting';
    // If the same part was rebuilt by `taosd --repair` on several replicas, only the one with the
    // lowest id may keep its files. It makes the others wait instead of declining.
    const hasRebuiltSamePart =
      this.#hasRebuiltMark && this.#kindFor(this.#host.openError!) === kind;
    return hasRebuiltSamePart && this.#host.replica.id < to ? 'waiting' : 'declined';
  }

  /**
   * Requests a flush up to `version`, and returns whether to wait for it. Returns false if it is
   * done, or seems impossible because its records are still not final after `FINAL_WAIT_MS`, as on
   * a follower that gets no more records from a leader.
   */
  #requestFlush(version: number): boolean {
    const { clock, store, replica, appliedVersion } = this.#host;
    if (store.flushedVersion >= version) return false;
    if (this.#wantedVersion <= store.flushedVersion) this.#wantedSince = clock.monotonic();
    this.#wantedVersion = Math.max(this.#wantedVersion, version);
    const isFinal = replica.flushableVersion >= (store.flushRequiredVersion || appliedVersion);
    return isFinal || clock.monotonic() - this.#wantedSince < FINAL_WAIT_MS;
  }

  #openMeta(): SnapshotSource | undefined {
    this.#verifyMeta();
    if (this.#isMetaCorrupt) return undefined;
    const version = this.#host.store.flushedVersion;
    return openSnapshot({ fs: this.#fs, folder: this.#folder, version });
  }

  #kindFor(openError: CorruptionError): 'meta' | 'allFiles' {
    return partOf(this.#folder, openError) === 'meta' ? 'meta' : 'allFiles';
  }

  get #isRequestUnsatisfiable(): boolean {
    return this.#unsatisfiedRequest !== undefined && this.#unsatisfiedRequest === this.request();
  }

  /**
   * Whether the files were not opened because `taosd --repair` has marked them as rebuilt. Such
   * files are served only if no other replica has usable ones.
   */
  get #hasRebuiltMark(): boolean {
    const file = this.#host.openError?.file;
    return file === rebuiltMark(this.#folder, 'meta') || file === rebuiltMark(this.#folder, 'tsdb');
  }

  /**
   * Rebuilds the manifest and reopens the files, if the manifest is what is corrupt and can be
   * rebuilt exactly. Returns whether it did.
   */
  #rebuildManifest(): boolean {
    const { openError, store } = this.#host;
    if (openError?.file !== `${this.#folder}/tsdb/manifest`) return false;
    const rebuild = planRebuild(this.#fs, this.#folder, store.flushedVersion);
    if (rebuild === undefined) return false;
    this.#reload(store.flushedVersion, rebuild);
    this.#log('warn', 'no other replica has complete files: the manifest was rebuilt');
    return true;
  }

  /**
   * Closes the files, lets `prepare` modify them, reopens them, and replays the WAL after
   * `version`, which must be their flushed version.
   */
  #reload(version: number, prepare: () => void): void {
    this.#host.replica.reloadMachine(version, () => this.#host.reopenFiles(prepare));
  }

  #beginPatch({ holes }: RefillRequest): PatchWriter {
    const dir = `${this.#folder}/patch-${++this.#lastPatchNumber}`;
    const writer = new PatchWriter(this.#fs, dir, this.#host.store, holes);
    this.#writers.add(writer);
    this.#host.hasWork = true;
    return writer;
  }

  #cancel(writer: PatchWriter): void {
    if (this.#writers.delete(writer)) writer.cancel();
  }

  /**
   * Does one step of background work; returns false if there is none, or it is parked. An I/O error
   * aborts that job, which is restarted later.
   */
  #step(): boolean {
    let writer: PatchWriter | undefined;
    for (const one of this.#writers) if (!one.isWritten) writer ??= one;
    if (writer?.isParked === true) return false;
    try {
      if (writer === undefined) return this.#verifyStep();
      writer.step();
      if (writer.isWritten) this.#patchLacksRoom = false;
    } catch (error) {
      if (!(error instanceof CorruptionError) && !isSystemError(error)) throw error;
      const lacksRoom = error instanceof NoRoomError;
      if (!lacksRoom || !this.#patchLacksRoom)
        this.#log('warn', `${writer === undefined ? 'scrub' : 'patch'} failed: ${error.message}`);
      this.#patchLacksRoom = lacksRoom;
      this.noteError(error);
      if (writer !== undefined) this.#cancel(writer);
    }
    return true;
  }

  /**
   * Steps the verification if one is running, and otherwise the scrub. So the scrub pauses for a
   * verification, even while that waits for the disk.
   */
  #verifyStep(): boolean {
    const verification = this.#verification;
    return verification?.state === 'reading' ? verification.step() : this.scrub.step();
  }

  *#verifyAll(): Generator<number, void> {
    const { clock, store, metaStore, replica, openError } = this.#host;
    const stateFile = (): string[] => [`${this.#folder}/replica`];
    for (const _ of withLoadedFiles(this.#fs, stateFile, () => replica.repairStateFile())) yield 0;
    if (openError !== undefined) return;
    if (clock.monotonic() >= this.#metaScrubAt) {
      this.#metaScrubAt = clock.monotonic() + metaStore.sizeBytes / META_SCRUB_RATE;
      const dir = `${this.#folder}/meta`;
      const paths = (): string[] => this.#fs.list(dir).map((name) => `${dir}/${name}`);
      for (const _ of withLoadedFiles(this.#fs, paths, () => this.#verifyMeta())) yield 0;
      yield metaStore.sizeBytes;
    }
    yield* store.healer.scrub();
  }

  #verifyMeta(): void {
    const error = this.#isMetaCorrupt ? undefined : this.#host.metaStore.verify();
    if (error === undefined) return;
    this.#isMetaCorrupt = true;
    this.#log('error', `corrupt table metadata ${error.message}; rewriting it from memory`);
  }

  #logOpenError(): void {
    const { openError } = this.#host;
    const isNew = openError !== undefined && !this.#hasLoggedOpenError;
    this.#hasLoggedOpenError = openError !== undefined;
    if (isNew) this.#log('error', `${openError.message}; restoring it from another replica`);
  }

  #log(level: 'info' | 'warn' | 'error', text: string): void {
    this.#host.logger[level]('VND', `vgId:${this.#host.config.vgId}, ${text}`);
  }
}
