// Runs donors on the user's own cores, restricted to this user's jobs.
import { availableParallelism, totalmem } from 'node:os';
import { localDonorSeed } from '../../adapters/profile/local-donor.ts';
import { signerOfSeed } from '../../adapters/profile/web-crypto.ts';
import { bytesOfHex, hexOf } from '../../lib/bytes/bytes.ts';
import type { IdentityId } from '../../lib/ids.ts';
import { redundancyMax } from '../../protocol/limits.ts';
import type { PeerInfo } from '../api/network-types.ts';
import type { JobSpec, Limits } from '../api/types.ts';
import { messageOf } from '../sdk/errors.ts';
import { findBrowser } from './chromium/browser.mjs';
import { HeadlessDonor } from './chromium/headless-donor.ts';
import type { SiteAddress } from './site.ts';

const unlimitedMiB = 2 ** 30;

/** How many different donors a job needs. */
const quorumOf = ({ redundancy = 1 }: Pick<JobSpec, 'redundancy'>): number =>
  typeof redundancy === 'number'
    ? Math.min(redundancy, redundancyMax)
    : redundancy === 'audited'
      ? 1
      : 2;

export class LocalDonors {
  readonly #donors: Promise<HeadlessDonor>[] = [];
  #auditor: Promise<HeadlessDonor> | undefined;

  constructor(
    private readonly address: SiteAddress,
    private readonly submitter: IdentityId,
    private readonly secret: string,
    /** Whether the first donor takes the identity that jobs trust among strangers. */
    private readonly isNamedInJobs = false,
  ) {}

  /**
   * Starts the first donor, which takes a second or more. If `peers` offer cores, jobs can begin
   * meanwhile: this then resolves at once, and `onNotice` receives a failure. A missing browser
   * always rejects.
   * @throws LullError 'unreachable'
   */
  async start(
    peers: readonly Pick<PeerInfo, 'offer'>[],
    onNotice: (message: string) => void,
  ): Promise<void> {
    const starting = this.ensureFor({});
    const others = peers.filter(({ offer }) => (offer?.sandbox.workersAllowed ?? 0) > 0);
    // A single stranger cannot finish a checked job.
    if (others.length < (this.isNamedInJobs ? 2 : 1) || findBrowser() === undefined)
      return starting;
    starting.catch((error: unknown) =>
      onNotice(`This machine's cores stay unused. ${messageOf(error)}`),
    );
  }

  /**
   * The first donor takes all cores. Extra donors for a checked job share them with it.
   * @throws LullError 'unreachable'
   */
  async ensureFor(spec: Pick<JobSpec, 'redundancy'>): Promise<void> {
    const count = quorumOf(spec);
    while (this.#donors.length < count)
      this.#donors.push(this.#startDonor(this.#donors.length === 0, count));
    await Promise.all(this.#donors);
  }

  async #startDonor(isFirst: boolean, count: number): Promise<HeadlessDonor> {
    const seed =
      isFirst && this.isNamedInJobs
        ? await localDonorSeed(await signerOfSeed(bytesOfHex(this.secret)), this.address.origin)
        : undefined;
    return HeadlessDonor.start(
      this.address,
      this.#limits(Math.ceil(availableParallelism() / (isFirst ? 1 : count))),
      { runsOthersCode: false, ...(seed && { secret: hexOf(seed) }) },
    );
  }

  /**
   * Only the submitter's identity can audit, so this donor uses it.
   * @throws LullError 'unreachable'
   */
  auditor(): Promise<HeadlessDonor> {
    return (this.#auditor ??= HeadlessDonor.start(
      this.address,
      this.#limits(availableParallelism()),
      { runsOthersCode: false, secret: this.secret },
    ));
  }

  /** With `handsOver`, unfinished items are first handed over to other donors. */
  async close(handsOver: boolean): Promise<void> {
    const close = async (donor: HeadlessDonor) => {
      if (handsOver) await donor.handOver(() => undefined).catch(() => undefined);
      await donor.close();
    };
    const all = [...this.#donors.splice(0), ...(this.#auditor ? [this.#auditor] : [])];
    await Promise.allSettled(all.map((starting) => starting.then(close)));
  }

  /** The user requested this work, so the limits that protect a volunteer do not apply. */
  #limits(cores: number): Partial<Limits> {
    return {
      cores,
      jobs: 'followed',
      follow: [this.submitter],
      memoryMiB: Math.floor(totalmem() / 2 ** 20),
      storageMiB: unlimitedMiB,
      uploadMiBPerDay: unlimitedMiB,
      downloadMiBPerDay: unlimitedMiB,
      onBattery: true,
      onMetered: true,
    };
  }
}
