import {
  LATE_SPACE_MS,
  diskAccountOf,
  type DiskAccount,
  type DiskHealth,
  type DiskStatus,
  type FileSystem,
  type FreeMinimum,
  type LedgerShare,
} from '@tdnode/common';
import {
  PURPOSES,
  VNODE_PURPOSES,
  type AccountReport,
  type DiskHorizon,
  type DiskUse,
  type VnodeReport,
} from '@tdnode/contracts';
import { Surveyor, type SurveyServices } from './surveyor.ts';

/**
 * After this long without a response from the mnode, the horizon becomes infinite, so a disk that
 * is short gives up kept data without waiting for orders. An mnode failover takes less time.
 */
const UNGUIDED_MS = 30_000;

/** The dependencies and settings of `DiskAccounts`. */
export interface AccountsOptions extends SurveyServices {
  readonly fs: FileSystem;
  /** The primary folder comes first. */
  readonly disks: readonly DiskHealth[];
  /** `minimalDataDirGB`. */
  readonly minimum: FreeMinimum;
  /**
   * The size of the queries' temporary files in the primary folder. They are unlinked, so a survey
   * does not find them.
   */
  readonly temporaryBytes: () => number;
}

/** A data folder's state, with the account if it is the first folder on its file system. */
export type AccountedDisk = DiskStatus & { readonly account?: AccountReport };

interface Device {
  readonly account: DiskAccount;
  readonly share: LedgerShare;
  readonly surveyor: Surveyor;
  readonly reserveBytes: number;
  report?: AccountReport;
  /** The free space at the last report, and how often it has risen. */
  freeMib: number;
  rises: number;
  /** When the queries' files last had the size that is entered as `lent`, in monotonic ms. */
  lentAt: number;
}

/** The main thread's part in the disks' accounts: it sums them up, and passes on the mnode's decisions. It never waits for a disk. */
export class DiskAccounts {
  readonly #options: AccountsOptions;
  /** By `DiskAccount.number`. */
  readonly #devices = new Map<number, Device>();
  /** When the first report without a response was made, in monotonic ms. */
  #unansweredSince: number | undefined;

  /**
   * Must be created before the engines start. It sets each horizon to 0, so that they give up
   * nothing until the mnode has answered.
   */
  constructor(options: AccountsOptions) {
    const { fs, disks } = options;
    this.#options = options;
    for (const { shared } of disks) {
      const account = diskAccountOf(fs, shared.folder);
      if (this.#devices.has(account.number)) continue;
      account.setMinimum(options.minimum);
      account.horizon = 0;
      const folders = disks.filter((other) => other.shared.ledger === shared.ledger);
      this.#devices.set(account.number, {
        account,
        share: account.newShare(),
        freeMib: 0,
        rises: 0,
        lentAt: -Infinity,
        surveyor: new Surveyor(options, folders),
        reserveBytes: folders.reduce((sum, one) => sum + (one.shared.reserve?.bytes ?? 0), 0),
      });
    }
  }

  /** The accounts are those of the last `update`. */
  get disks(): AccountedDisk[] {
    return this.#options.disks.map((disk, i) => {
      const account = this.#devices.get(i)?.report;
      return { ...disk.status(), ...(account && { account }) };
    });
  }

  /**
   * Whether every disk has less than `minimalDataDirGB` free, even if lent files and the output of
   * running background work count as free.
   */
  get areAllBelowMinimum(): boolean {
    return [...this.#devices.values()].every(
      ({ account }) => account.settledBytes + account.total('lent') < account.minimalFreeBytes,
    );
  }

  /** The least that `minimalDataDirGB` asks of any disk. */
  get leastMinimalFreeBytes(): number {
    const minimums = Array.from(this.#devices.values(), ({ account }) => account.minimalFreeBytes);
    return Math.min(...minimums);
  }

  /** To be called for each status report, with its vnodes. */
  update(vnodes: readonly VnodeReport[]): void {
    const now = this.#options.clock.monotonic();
    this.#unansweredSince ??= now;
    for (const [number, device] of this.#devices) {
      if (now - this.#unansweredSince >= UNGUIDED_MS) device.account.horizon = Infinity;
      const own = vnodes.filter(({ space }) => space?.disk === number);
      device.report = this.#reportOf(device, own);
    }
  }

  /** Applies the horizons from the mnode's status response. */
  follow(horizons: readonly DiskHorizon[]): void {
    this.#unansweredSince = undefined;
    for (const [number, { account }] of this.#devices) {
      account.horizon = horizons.find(({ disk }) => disk === number)?.time ?? 0;
    }
  }

  /**
   * Enters the size of the temporary files as `lent`. A smaller size is entered only after
   * `LATE_SPACE_MS`, because the file system may be late to show the space of closed files as free.
   */
  #enterLent(device: Device, temporaryBytes: number): void {
    const now = this.#options.clock.monotonic();
    const hasShrunk = temporaryBytes < device.share.get('lent');
    if (hasShrunk && now - device.lentAt < LATE_SPACE_MS) return;
    device.share.set('lent', temporaryBytes);
    device.lentAt = now;
  }

  #reportOf(device: Device, vnodes: readonly VnodeReport[]): AccountReport {
    const { account, share, surveyor } = device;
    const use = Object.fromEntries(PURPOSES.map((one) => [one, 0])) as Record<
      keyof DiskUse,
      number
    >;
    for (const { space } of vnodes)
      for (const purpose of VNODE_PURPOSES) use[purpose] += space![purpose];

    const open = new Set(vnodes.map(({ vgId }) => vgId));
    // A rise of the free space brings the next survey forward, since it is the only sign that
    // vnode_bak/ was purged. Falls are ignored, because every write causes one.
    const freeMib = Math.round(account.settledBytes / 2 ** 20);
    if (freeMib > device.freeMib) device.rises++;
    device.freeMib = freeMib;
    const state = [open.size, use.live, use.expired, device.rises];
    const isDeciding = account.lastShortfall > 0 && account.horizon < Infinity;
    const survey = surveyor.read(open, state.join(), isDeciding);
    for (const purpose of PURPOSES) use[purpose] += survey.use[purpose] ?? 0;
    // Reservations cover the staged files of running copies, but not those of interrupted ones.
    use.inProgress = Math.max(use.inProgress, account.total('written'));
    use.temporary = account.number === 0 ? Math.ceil(this.#options.temporaryBytes()) : 0;
    use.reserve = device.reserveBytes;
    account.noteUsed(PURPOSES.reduce((sum, purpose) => sum + use[purpose], 0));

    this.#enterLent(device, use.temporary);
    share.set('kept', (survey.use.dropped ?? 0) + (survey.use.expired ?? 0));
    return {
      use,
      shortfall: account.lastShortfall,
      minimalFreeBytes: Math.ceil(account.minimalFreeBytes),
      copyFloor: Math.ceil(account.floorFor('copy')),
      closed: Array.from(survey.closed, ([vgId, bytes]) => ({ vgId, bytes })),
    };
  }
}
