// Holds the tabs' sealed status reports, and asks for them while somebody looks. It has no timers:
// each viewer's query renews the requests that are due, so they end with the last viewer.
import type { PeerId } from '../../web/lib/ids.ts';
import type { MachineTab } from '../../web/protocol/donors/machines.ts';
import {
  silentAfterMs,
  watchLeaseMs,
  watchRenewalMs,
  type Listing,
  type Watch,
} from '../../web/protocol/contracts/roster-listing.ts';

/** Together, the listed tabs send this many updates of their figures a second. */
const updatesPerSecond = 50;
const updateEveryMsMin = 1_000;

interface Slot {
  report: string | null;
  /** The board's version when the report last changed. */
  version: number;
  askedAt: number;
  /** When the oldest unanswered request was sent. */
  waitingSince: number | undefined;
}

/** Stands in for a tab that has just left, or does not use the tracker. */
const unasked: Slot = { report: null, version: Infinity, askedAt: 0, waitingSince: undefined };

export class ReportBoard {
  readonly #slots = new Map<PeerId, Slot>();
  #version = 0;

  constructor(private readonly now: () => number) {}

  remove(peer: PeerId): void {
    this.#slots.delete(peer);
  }

  /** Returns the request to send to those of `tabs` that have not been asked recently. */
  dueWatch(tabs: readonly MachineTab[]): Watch {
    const isDue = (peer: PeerId) =>
      this.now() - (this.#slots.get(peer)?.askedAt ?? -Infinity) >= watchRenewalMs;
    return {
      peers: tabs.map(({ peer }) => peer).filter(isDue),
      everyMs: Math.max(updateEveryMsMin, Math.round((1_000 * tabs.length) / updatesPerSecond)),
    };
  }

  /** Records that this server, or another one of the site, has asked `peer` for its report. */
  onAsked(peer: PeerId): void {
    const now = this.now();
    const slot = this.#slots.get(peer);
    if (slot !== undefined && now - slot.askedAt < watchLeaseMs) {
      slot.askedAt = now;
      slot.waitingSince ??= now;
      return;
    }
    // A tab stops reporting when its lease ends, so what it said before is out of date.
    this.#slots.set(peer, {
      report: null,
      version: ++this.#version,
      askedAt: now,
      waitingSince: now,
    });
  }

  /** Stores a tab's report, unless that tab has never been asked for one. */
  onReport(peer: PeerId, report: string): void {
    const slot = this.#slots.get(peer);
    if (slot === undefined) return;
    if (slot.report !== report) slot.version = ++this.#version;
    slot.report = report;
    slot.waitingSince = undefined;
  }

  read(
    tabs: readonly MachineTab[],
    since: number,
  ): Pick<Listing, 'silent' | 'changed' | 'version'> {
    const slots = tabs.map((tab) => ({ ...tab, ...(this.#slots.get(tab.peer) ?? unasked) }));
    return {
      silent: slots
        .filter(({ waitingSince = Infinity }) => this.now() - waitingSince >= silentAfterMs)
        .map(({ peer }) => peer),
      changed: slots
        .filter(({ version }) => version > since)
        .map(({ peer, identity, store, report }) => ({ peer, identity, store, report })),
      version: this.#version,
    };
  }
}
