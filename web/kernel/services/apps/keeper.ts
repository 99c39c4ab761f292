// One app that this tab keeps, and its place among the members. A follower tells the primary how it is doing. The primary tells everybody
// that it leads, replaces members, and hands over when it is moved or cannot go on.
import { equalBytes } from '../../lib/bytes.ts';
import type { PeerId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { encodeWire } from '../../lib/wire-codec.ts';
import { appsContract, whyCharsMax, type Condition, type Standing } from '../../protocol/contracts/apps.ts';
import type { InstanceNeeds } from './instance.ts';
import { membersOf, type KnownApp } from './known.ts';
import { isFree, nextChange } from './members.ts';
import { noMajority, type AppsContext, type Registry } from './registry.ts';
import { Replica, type AppMessage } from './replica.ts';

/** Whoever does not keep the app is not asked again for so long. */
const refusedMs = 10_000;
/** After so long without a word a member is replaced, and a copy that is no member gives up. */
const silentMs = 3_000;
/** A move is called off when the owner has not asked for it for so long. */
const moveMs = 3_000;
export const wouldKeepMs = 2_000;

export interface KeeperNeeds extends InstanceNeeds {
  readonly context: AppsContext;
  readonly registry: Registry;
  /** Why this tab's person does not let the app run now; undefined if they do. */
  hindrance(app: KnownApp): 'busy' | 'leaving' | undefined;
}

export class Keeper {
  readonly replica: Replica;
  readonly #conditions = new Map<PeerId, Condition>();
  readonly #refusedAt = new Map<PeerId, number>();
  #move: { readonly to: PeerId; readonly until: number } | undefined;
  #heardAt: number;
  #asking = false;

  constructor(
    private readonly first: KnownApp,
    private readonly needs: KeeperNeeds,
    joining: boolean,
  ) {
    const { context } = needs;
    const about = { app: first.id, history: first.signed.history.number };
    this.#heardAt = this.#now();
    this.replica = new Replica(
      {
        ...needs,
        self: context.self.peer,
        app: () => this.app,
        send: (peer, message) => context.tell(appsContract, 'log', 'update', { ...about, message: message as never }, peer),
        changed: () => this.#announce(),
      },
      joining,
    );
  }

  get app(): KnownApp {
    return this.needs.registry.get(this.first.id) ?? this.first;
  }

  get condition(): Condition {
    const { broken, isReady } = this.replica;
    return this.needs.hindrance(this.app) ?? (broken !== undefined ? 'broken' : isReady ? 'ready' : 'starting');
  }

  /** Whether the others go on without this copy. */
  get isSpare(): boolean {
    const { log } = this.replica;
    const { standing } = this.app;
    const { members } = standing !== null && (standing.index > log.last || standing.term > log.term) ? standing : log;
    return !members.includes(this.needs.context.self.peer) && this.#now() - this.#heardAt > silentMs;
  }

  /** Why callers get no answer here; '' where they only have to ask the primary, or wait. */
  get problem(): string {
    const { log, broken, saves } = this.replica;
    if (!log.leads) return log.primary === undefined ? noMajority : '';
    if (this.needs.hindrance(this.app) !== undefined)
      return 'The people who keep this app need their machines now, and nobody else is free.';
    return (broken ?? saves.problem).slice(0, whyCharsMax);
  }

  /** Whether the app runs on none of its members, so that waiting will not help. */
  get isHopeless(): boolean {
    return this.replica.log.leads && this.replica.log.members.every((peer) => this.#conditionOf(peer) === 'broken');
  }

  /** Tabs of an older version never say how they are doing. */
  get hasOlderMember(): boolean {
    return this.app.manifest.v === 1 && this.replica.log.members.some((peer) => this.#conditionOf(peer) === undefined);
  }

  receive(from: PeerId, message: AppMessage): void {
    const { log } = this.replica;
    // Replies count only from those who were asked, which includes whoever is invited.
    const isReply = message.t === 'appended' && message.term <= log.term;
    if (!isReply && !log.members.includes(from) && !membersOf(this.app).includes(from)) return;
    // A removed replica with a higher term rejects every append, and the primary ignores it. It must time out to rejoin as a new one.
    if (message.t === 'append' && message.term >= log.term) this.#heardAt = this.#now();
    log.receive(from, message);
  }

  hear(from: PeerId, condition: Condition): void {
    if (!this.replica.log.leads || this.#conditions.get(from) === condition) return;
    this.#conditions.set(from, condition);
    this.#mend();
  }

  /** @throws FaultError where `to` cannot take it */
  moveTo(to: PeerId): void {
    const { people } = this.needs.registry;
    const { members } = this.replica.log;
    const target = people.find(({ peer }) => peer === to);
    if (!isFree(target) || this.#refusedAt.has(to)) throw new FaultError('refused', 'That tab is not free to keep the app.');
    if (people.some(({ peer, identity }) => peer !== to && identity === target!.identity && members.includes(peer)))
      throw new FaultError('refused', 'Another tab of that person keeps the app already.');
    this.#move = { to, until: this.#now() + moveMs };
    this.#mend();
  }

  /** Called regularly, and at once when the person's wishes change. */
  look(): void {
    const { replica, app, needs } = this;
    const { log } = replica;
    replica.tick();
    replica.allow(needs.hindrance(app) === undefined);
    for (const [peer, at] of this.#refusedAt) if (this.#now() - at > refusedMs) this.#refusedAt.delete(peer);
    for (const peer of this.#conditions.keys()) if (!log.leads || !log.sendsTo(peer)) this.#conditions.delete(peer);
    if (this.#move !== undefined && (!log.leads || this.#now() > this.#move.until)) this.#move = undefined;
    if (!log.leads && log.primary !== undefined)
      needs.context.tell(appsContract, 'copies', 'update', { app: app.id, condition: this.condition }, log.primary);
    this.#mend();
    this.#announce();
  }

  #now(): number {
    return this.needs.platform.clock.now();
  }

  #conditionOf(peer: PeerId): Condition | undefined {
    return peer === this.needs.context.self.peer ? this.condition : this.#conditions.get(peer);
  }

  #isReady(peer: PeerId): boolean {
    const condition = this.#conditions.get(peer);
    if (condition !== undefined || this.app.manifest.v > 1) return condition === 'ready';
    return this.replica.log.hasCaughtUp(peer) && isFree(this.needs.registry.people.find((one) => one.peer === peer));
  }

  #announce(): void {
    const { app, problem, needs } = this;
    const { log, asleep } = this.replica;
    if (!log.leads) return;
    const standing: Standing = {
      term: log.term,
      index: log.last,
      primary: needs.context.self.peer,
      members: [...log.members],
      state: log.base.state,
      asleep,
      ...(problem !== '' && app.manifest.v > 1 && { problem }),
    };
    if (!equalBytes(encodeWire(standing), encodeWire({ ...app.standing, index: log.last })))
      needs.registry.tell(needs.registry.learn({ ...app, standing }));
  }

  #mend(): void {
    const { log } = this.replica;
    if (!log.mayChange) return;
    const self = this.needs.context.self.peer;
    const others = log.members.filter((peer) => peer !== self);
    const leaving = others.filter((peer) => this.#conditionOf(peer) === 'leaving' || log.silenceOf(peer) > silentMs);
    const unfit = log.members.filter((peer) => ['busy', 'leaving', 'broken'].includes(this.#conditionOf(peer) ?? ''));
    const to = this.#move?.to;
    const heir = others.find((peer) => (peer === to || unfit.includes(self)) && this.#isReady(peer) && !leaving.includes(peer));
    if (heir !== undefined) return this.replica.handOver(heir);
    const { replicas } = this.app.manifest;
    const { people } = this.needs.registry;
    const isSurplus = log.members.length > replicas;
    if (to !== undefined && leaving.length === 0 && (others.includes(to) || !isSurplus))
      return void (others.includes(to) || this.#recruit(to));
    const change = nextChange({ self, members: log.members, replicas, people, refused: new Set(this.#refusedAt.keys()), leaving, unfit });
    if (change === undefined) log.invite(undefined);
    else if ('remove' in change) log.change(log.members.filter((peer) => peer !== change.remove));
    else void this.#recruit(change.invite);
  }

  /** Copies the app to `peer` while it runs here, and makes `peer` a member once it has caught up. */
  async #recruit(peer: PeerId): Promise<void> {
    const { context, registry } = this.needs;
    const { log } = this.replica;
    const self = context.self.peer;
    if (log.sendsTo(peer)) {
      const condition = this.#conditions.get(peer);
      // Where a copy is missing, the log alone is worth having.
      const isNeeded = log.members.length < this.app.manifest.replicas && log.hasCaughtUp(peer);
      if (condition === 'broken' || condition === 'leaving') this.#refusedAt.set(peer, this.#now());
      // Of too many members the next primary removes the last but itself: this tab, after a move.
      else if (isNeeded || this.#isReady(peer)) log.change([...log.members.filter((one) => one !== self), self, peer]);
      return;
    }
    if (this.#asking) return;
    this.#asking = true;
    const { signed: app, revision } = this.app;
    registry.tell(this.app, [peer]);
    const answer = await context.ask(
      appsContract,
      'apps',
      'query',
      { app, ...(revision && { revision }) },
      { peer, timeoutMs: wouldKeepMs },
    );
    this.#asking = false;
    this.#conditions.delete(peer);
    if (answer.ok && answer.value.body.keeps) log.invite(peer);
    else this.#refusedAt.set(peer, this.#now());
  }
}
