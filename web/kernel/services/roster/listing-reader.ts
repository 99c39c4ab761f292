// Fetches the tracker's listing, and keeps the reports in it so that the next one carries only
// those that have changed.
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import type { GroupId, PeerId } from '../../../lib/ids.ts';
import type { StatusReport } from '../../../protocol/contracts/roster.ts';
import type { MachineTab } from '../../../protocol/donors/machines.ts';
import { silentAfterMs, type Listing } from '../../../protocol/contracts/roster-listing.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import type { ListedTab, OpenedListing } from './build-roster.ts';
import type { ReportCipher } from './report-cipher.ts';

/**
 * Tabs answer only after the first listing has asked them, and the server may be limiting this
 * tab's queries. So a listing is fetched again after these waits.
 */
const retryDelaysMs = [200, 400, 800];

interface Entry extends MachineTab {
  readonly report: StatusReport | null;
}

export class ListingReader {
  #entries = new Map<PeerId, Entry>();
  #version = 0;
  /** The tabs that have had their time to answer. */
  #awaited: ReadonlySet<PeerId> = new Set();

  constructor(
    private readonly bus: ScopedBus,
    private readonly cipher: ReportCipher,
  ) {}

  /** Versions are those of one server, so they do not outlast the connection. */
  reset(): void {
    this.#version = 0;
  }

  /** Undefined if the server does not answer. */
  async read(opened: GroupId[], awaitsSilence: boolean): Promise<OpenedListing | undefined> {
    let listing = await this.#fetch(opened);
    const isAwaited = ({ peer, report, isSilent }: ListedTab) =>
      report === null && !isSilent && !this.#awaited.has(peer);
    for (const delayMs of [...retryDelaysMs, ...(awaitsSilence ? [silentAfterMs] : [])]) {
      if (listing?.tabs.some(isAwaited) === false || !(await this.bus.scope.sleep(delayMs))) break;
      listing = (await this.#fetch(opened)) ?? listing;
    }
    this.#awaited = new Set(
      listing?.tabs.filter(({ report }) => report === null).map(({ peer }) => peer),
    );
    return listing;
  }

  async #fetch(opened: GroupId[], since = this.#version): Promise<OpenedListing | undefined> {
    const reply = await this.bus.ask(trackerContract.getListing, { opened, since });
    const listing = reply.ok ? reply.value.body.listing : null;
    if (listing === null) return undefined;
    const tabs = this.#merge(listing);
    if (tabs !== undefined) return { totals: listing.totals, groups: listing.groups, tabs };
    // A group that has just been opened has entries that are older than the version.
    return since === 0 ? undefined : this.#fetch(opened, 0);
  }

  /** Undefined if an entry is missing. */
  #merge({ groups, changed, silent, version }: Listing): ListedTab[] | undefined {
    const known = this.#entries;
    for (const { report, ...tab } of changed)
      known.set(tab.peer, {
        ...tab,
        report: report === null ? null : this.cipher.open(tab.peer, report),
      });
    const listed = groups.flatMap(({ group, isDormant = false, peers = [] }) =>
      peers.map((peer) => ({ peer, group, isDormant, isSilent: silent.includes(peer) })),
    );
    if (listed.some(({ peer }) => !known.has(peer))) return undefined;
    this.#entries = new Map(listed.map(({ peer }) => [peer, known.get(peer)!]));
    this.#version = version;
    return listed.map((place) => ({ ...known.get(place.peer)!, ...place }));
  }
}
