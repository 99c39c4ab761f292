// Lets the members of a group pass an engine to each other, so that a site with a slow uplink sends
// it once for each group. The members that need it form a line, by the tickets of Lamport's bakery
// algorithm. The first downloads from the site. Each of the others reads from the few before it,
// segment by segment while they arrive there, and checks each against the site's hash.
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { sample } from '../../../lib/collections/random-sample.ts';
import type { PeerId } from '../../../lib/ids.ts';
import type { Transfer } from '../../../protocol/jobs/activity.ts';
import type { Runtime } from '../../../protocol/jobs/runtimes.ts';
import { FaultError, success, type Outcome } from '../../../lib/outcome.ts';
import { connectTimeoutMs } from '../../../protocol/limits.ts';
import type { Cancel, Platform, SharedEngine } from '../../../platform/ports.ts';
import { storesForOthers, type Member } from '../../../protocol/contracts/membership.ts';
import type { Bus } from '../../../platform/service.ts';

const sourcesMax = 3;
/**
 * Each source gets two requests at a time, so that its uplink does not idle for a round trip after
 * each segment.
 */
const requestsPerSource = 2;
const surveyMsMax = 3_000;
/**
 * How long a member waits for a segment. Later members wait longer, so that only the first behind a
 * stalled one turns to the site.
 */
const segmentMsMax = (position: number) => 20_000 + 2_000 * position;

interface EngineName {
  readonly runtime: Runtime;
  readonly id: string;
}

interface Place {
  readonly peer: PeerId;
  /** The member's place in the line, or 0 if it has the whole engine. */
  readonly ticket: number;
}

const byTicket = (a: Place, b: Place) => a.ticket - b.ticket || (a.peer < b.peer ? -1 : 1);

export class EngineSwarm {
  /** The group's members, of which this tab comes first. */
  members: readonly Member[] = [];
  /**
   * The tickets for the engines that this tab is loading. `value` is absent until it has been
   * `chosen`.
   */
  readonly #tickets = new Map<string, { readonly chosen: Promise<number>; value?: number }>();

  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
  ) {}

  /** Fetches an engine as `Sandbox.fetchEngine` does, but from other members where possible. */
  async fetch(
    runtime: Runtime,
    onProgress: (progress: Transfer) => void,
  ): Promise<Outcome<unknown>> {
    const { sandbox } = this.platform;
    const engine = sandbox.sharedEngine?.(runtime);
    let isInLine = false;
    const fromPeers =
      engine &&
      (() => {
        isInLine = true;
        return this.#readFromMembers({ runtime, id: engine.id }, engine);
      });
    const fetched = await sandbox.fetchEngine?.(runtime, onProgress, fromPeers);
    if (isInLine) this.#tickets.delete(engine!.id);
    return fetched ?? success(undefined);
  }

  /** This tab's place in the line; null if it has nothing to pass on. */
  async ticketFor(name: EngineName, waitsForChoice: boolean): Promise<number | null> {
    const engine = this.#offered(name);
    if (engine === undefined) return null;
    const ticket = this.#tickets.get(name.id);
    if (ticket !== undefined) return waitsForChoice ? ticket.chosen : (ticket.value ?? null);
    return (await engine.isComplete()) ? 0 : null;
  }

  /** Returns a segment of an engine for another member. @throws FaultError 'not-found' */
  async serve(name: EngineName, index: number): Promise<Uint8Array> {
    const bytes = await this.#offered(name)?.read(index);
    if (bytes === undefined) throw new FaultError('not-found', 'This tab lacks that segment.');
    return bytes;
  }

  /**
   * Returns the engine if this tab may pass it on: only with the donor's consent to hold data for
   * others, and within their limits on traffic.
   */
  #offered({ runtime, id }: EngineName): SharedEngine | undefined {
    const [own] = this.members;
    const engine = this.platform.sandbox.sharedEngine?.(runtime);
    return own !== undefined && storesForOthers(own) && engine?.id === id ? engine : undefined;
  }

  /**
   * Reads segments until the engine is whole, or no member is left to ask. The site sends the rest.
   */
  async #readFromMembers(name: EngineName, engine: SharedEngine): Promise<void> {
    await this.#waitForDirectLinks();
    const entry: { chosen: Promise<number>; value?: number } = {
      chosen: this.#survey(name, false).then(
        (places) => (entry.value = 1 + Math.max(0, ...places.map(({ ticket }) => ticket))),
      ),
    };
    this.#tickets.set(name.id, entry);
    const own = { peer: this.bus.self.peer, ticket: await entry.chosen };
    const places = await this.#survey(name, true);
    const holders = places.filter(({ ticket }) => ticket === 0);
    const earlier = places.filter((place) => place.ticket > 0 && byTicket(place, own) < 0);
    const sources = [
      ...sample(holders, holders.length, this.platform.random),
      ...earlier.toSorted(byTicket),
    ].map(({ peer }) => peer);
    const wanted = engine.missingSegments();
    const read = (peer: PeerId, index: number) =>
      this.#readSegment(peer, { ...name, index }, engine, segmentMsMax(earlier.length));
    const readWhileWanted = async (peer: PeerId) => {
      for (let index; (index = wanted.shift()) !== undefined;) {
        if (await read(peer, index)) continue;
        wanted.unshift(index);
        return 'failed';
      }
      return 'done';
    };
    const readFromNearest = async () => {
      for (let peer; wanted.length > 0 && (peer = sources.pop()) !== undefined;) {
        const requests = Array<PeerId>(requestsPerSource).fill(peer).map(readWhileWanted);
        // A sound source may have to make up for another that fails later.
        if (!(await Promise.all(requests)).includes('failed')) sources.push(peer);
      }
    };
    while (wanted.length > 0 && sources.length > 0)
      await Promise.all(Array.from({ length: sourcesMax }, readFromNearest));
  }

  /**
   * The members that may pass on an engine, by their route. What passes through the server takes as
   * much of its uplink as a download, so relayed members are never asked.
   */
  async #possibleSources(): Promise<Record<'direct' | 'relayed', Member[]>> {
    const listed = await this.bus.ask(networkContract.listRoutes, {});
    const isRelayed = (peer: PeerId) =>
      listed.ok && listed.value.body.routes.some((to) => to.peer === peer && to.route === 'server');
    const sources = this.members
      .slice(1)
      .filter((member) => member.status === 'alive' && storesForOthers(member));
    return {
      direct: sources.filter(({ peer }) => !isRelayed(peer)),
      relayed: sources.filter(({ peer }) => isRelayed(peer)),
    };
  }

  /**
   * A visitor's links are relayed until they donate, and their first work may come before the direct
   * links do. This waits as long as such a dial may take.
   */
  async #waitForDirectLinks(): Promise<void> {
    const areAllDirect = async () => (await this.#possibleSources()).relayed.length === 0;
    if (await areAllDirect()) return;
    let unwatch!: Cancel;
    const upgraded = new Promise<void>((resolve) => {
      const check = async () => (await areAllDirect()) && resolve();
      unwatch = this.bus.watch(networkContract, 'links', () => void check());
    });
    await waitAtMost(this.platform.clock, connectTimeoutMs, upgraded);
    unwatch();
  }

  /** Lists the members that have the engine or are loading it. */
  async #survey(name: EngineName, waitsForChoice: boolean): Promise<Place[]> {
    const asked = (await this.#possibleSources()).direct.map(async ({ peer }) => {
      const options = { peer, timeoutMs: waitsForChoice ? 2 * surveyMsMax : surveyMsMax };
      const request = { ...name, waitsForChoice };
      const reply = await this.bus.ask(executorContract.getEngineTicket, request, options);
      const ticket = reply.ok ? reply.value.body.ticket : null;
      return ticket === null ? [] : [{ peer, ticket }];
    });
    return (await Promise.all(asked)).flat();
  }

  async #readSegment(
    peer: PeerId,
    request: EngineName & { readonly index: number },
    engine: SharedEngine,
    timeoutMs: number,
  ): Promise<boolean> {
    const { clock, digest } = this.platform;
    let bytes: Uint8Array | undefined;
    const reading = this.bus
      .ask(executorContract.fetchEngineSegment, request, { peer, timeoutMs })
      .then((reply) => void (bytes = reply.ok ? reply.value.buffers[0] : undefined));
    // The call's own deadline counts only silence, so it would not end a trickle.
    await waitAtMost(clock, timeoutMs, reading);
    const received = bytes;
    if (received === undefined) return false;
    if (!hexOf(await digest.sha256(received)).startsWith(engine.hashes[request.index]!))
      return false;
    engine.write(request.index, received);
    return true;
  }
}
