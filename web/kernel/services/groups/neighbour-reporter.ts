// Reports the state of the neighbours that this tab bridges to, to every member of its own group.
import type { GroupId, PeerId } from '../../../lib/ids.ts';
import { neighbourUpdateEveryMs } from '../../../protocol/limits.ts';
import {
  groupsContract,
  detailsFromOtherBridge,
  type NeighbourUpdate,
} from '../../../protocol/contracts/groups.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import { loadMagnitudes } from './group-load.ts';
import type { LocalGroup } from './local-group.ts';

/**
 * Minimum interval between reports of a neighbour's changed member list, which changes constantly
 * in a busy group.
 */
const detailsEveryMs = 4_000;
/** Minimum interval between reports of remote members' states, which are only displayed. */
const statesEveryMs = 4_000;
/**
 * A new member most likely has a direct link within this time. Until then nothing is relayed to it.
 */
const linkGraceMs = 2_500;

const hasDetails = ({ details, change }: NeighbourUpdate) => details !== null || change !== null;

export class NeighbourReporter {
  readonly #lastSent = new Map<
    PeerId,
    {
      readonly summary: string;
      readonly versions: string;
      readonly states: string;
      readonly at: number;
    }
  >();
  /** The details versions that each member listed in its last reply. */
  readonly #memberVersions = new Map<
    PeerId,
    { readonly versions: ReadonlyMap<GroupId, string>; readonly at: number }
  >();
  /** Neighbours that this tab has been a bridge to: the members must be notified when that ends. */
  readonly #bridged = new Set<GroupId>();

  constructor(
    private readonly context: ServiceContext<typeof groupsContract>,
    private readonly local: LocalGroup,
  ) {}

  /** Sends a report to each member for which it has changed or is due again. */
  tick(): void {
    const now = this.#now;
    for (const entry of this.local.neighbours.entries.values())
      if (this.local.neighbours.livePeersIn(entry.group, now).length > 0)
        this.#bridged.add(entry.group);
    for (const other of this.#bridged)
      if (!this.local.neighbours.entries.has(other)) this.#bridged.delete(other);
    const updates = [...this.#bridged].map((other): NeighbourUpdate => {
      const entry = this.local.neighbours.entries.get(other)!;
      const heardMsAgo = Math.min(Number.MAX_SAFE_INTEGER, Math.max(0, now - entry.heardAt));
      const there = this.local.neighbours.livePeersIn(other, now).toSorted();
      const { load, states, version, details } = entry;
      return {
        group: other,
        there,
        heardMsAgo,
        load,
        states,
        version: version ?? '',
        details: details ?? null,
        change: null,
      };
    });
    const own = this.local.aliases.advertised();
    if (updates.length === 0 && own.length === 1) return;
    const summary = JSON.stringify([
      this.local.id,
      own,
      updates.map(({ group: of, there, load, version }) => [
        of,
        there,
        version === '',
        loadMagnitudes(load),
      ]),
    ]);
    const versions = updates.map(({ version }) => version).join(' ');
    const states = updates.map((one) => one.states).join(' ');
    for (const { peer, status } of this.local.members) {
      // A suspected member gets a report once it is back.
      if (peer === this.context.self.peer || status !== 'alive') continue;
      const last = this.#lastSent.get(peer);
      if (this.local.links.has(peer)) {
        const dueMs =
          last?.versions !== versions
            ? detailsEveryMs
            : last.states === states
              ? neighbourUpdateEveryMs
              : statesEveryMs;
        if (last !== undefined && last.summary === summary && now - last.at < dueMs) continue;
      } else if (last === undefined) {
        this.#lastSent.set(peer, {
          summary: '',
          versions: '',
          states: '',
          at: now + linkGraceMs - neighbourUpdateEveryMs,
        });
        continue;
      } else if (now - last.at < neighbourUpdateEveryMs) continue;
      this.#lastSent.set(peer, { summary, versions, states, at: now });
      void this.#sendTo(peer, own, updates);
    }
    // The end of a bridge is reported once.
    for (const { group: of, there } of updates) if (there.length === 0) this.#bridged.delete(of);
    for (const peer of this.#lastSent.keys())
      if (!this.local.isMember(peer)) this.#lastSent.delete(peer);
    for (const peer of this.#memberVersions.keys())
      if (!this.local.isMember(peer)) this.#memberVersions.delete(peer);
  }

  onGroupChange(): void {
    this.#lastSent.clear();
    this.#memberVersions.clear();
  }

  get #now(): number {
    return this.context.platform.clock.now();
  }

  /** Omits the details that `peer` already has, according to its last reply. */
  #deltaFor(peer: PeerId, one: NeighbourUpdate): NeighbourUpdate {
    const has = this.#memberVersions.get(peer)?.versions.get(one.group);
    const change =
      has === one.version || has === detailsFromOtherBridge
        ? null
        : this.local.neighbours.changeSince(one.group, has, one.version);
    return change === undefined ? one : { ...one, details: null, change };
  }

  async #sendTo(peer: PeerId, own: GroupId[], updates: readonly NeighbourUpdate[]): Promise<void> {
    // Most members have the details from another bridge, so the first report only asks for their
    // versions.
    const isFirst = !this.#memberVersions.has(peer);
    const sent = updates.map((one) =>
      isFirst ? { ...one, details: null } : this.#deltaFor(peer, one),
    );
    await this.#send(peer, own, sent);
    if (this.context.scope.isClosed || !this.#memberVersions.has(peer)) return;
    const more = updates
      .filter((_, at) => !hasDetails(sent[at]!))
      .map((one) => this.#deltaFor(peer, one));
    if (more.some(hasDetails)) await this.#send(peer, own, more.filter(hasDetails));
  }

  async #send(peer: PeerId, own: GroupId[], neighbours: NeighbourUpdate[]): Promise<void> {
    const body = { group: this.local.id, answersFor: own, neighbours };
    // Usually sent one-way: a direct link is reliable, and the reply would rarely have changed. A
    // reply is still requested periodically.
    const cached = this.#memberVersions.get(peer);
    const isFresh = cached !== undefined && this.#now - cached.at < neighbourUpdateEveryMs;
    if (isFresh && this.local.links.has(peer) && !neighbours.some(hasDetails))
      return this.context.tell(groupsContract.reportNeighbours, body, peer);
    const reply = await this.context.ask(groupsContract.reportNeighbours, body, {
      peer,
      timeoutMs: 2_000,
    });
    if (!reply.ok) return void this.#lastSent.delete(peer);
    const versions = new Map(
      [...(this.#memberVersions.get(peer)?.versions ?? [])].filter(([of]) =>
        this.local.neighbours.entries.has(of),
      ),
    );
    for (const { group: of } of neighbours) {
      const has = reply.value.body.have.find((one) => one.group === of);
      if (has === undefined) versions.delete(of);
      else versions.set(of, has.version);
    }
    this.#memberVersions.set(peer, { versions, at: this.#now });
  }
}
