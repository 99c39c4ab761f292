// Takes this tab out of its group while nothing needs it, and back in.
//
//   online --no duty or lease--> handing over --still none--> dormant --duty or lease--> online
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { leaseMs, type dormancyContract } from '../../../protocol/contracts/dormancy.ts';
import { durabilityContract } from '../../../protocol/contracts/durability.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import { hasDuty, wakeConditions, type Facts } from './policy.ts';

/** Donors with the same hours leave one by one, so that the last finds that it has sole copies. */
const jitterMsMax = 10_000;
/** A transfer that began this recently may be part of a longer one. */
const transferGapMs = 10_000;

export class Presence {
  readonly #attention: Timer;
  readonly #departure: Timer;
  #state: 'online' | 'handing over' | 'dormant' = 'online';
  #isNeeded = true;
  #hadDuty = false;
  #leasedUntil = -Infinity;
  #transferAt = -Infinity;
  #hasSoleCopies = false;
  /** Orders departures and returns. */
  #moved: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly context: ServiceContext<typeof dormancyContract>,
    private readonly facts: () => Facts,
  ) {
    this.#attention = new Timer(context.scope, () => this.#setNeeded(this.#hadDuty));
    this.#departure = new Timer(context.scope, () => void this.#tryToLeave());
  }

  get isDormant(): boolean {
    return this.#state === 'dormant';
  }

  start(): void {
    const { context } = this;
    context.watch(networkContract, 'transfer', () => (this.#transferAt = context.scope.now()));
    context.watch(trackerContract, 'wake', () => void this.renew('attention'));
    context.publish('state', { isNeeded: true });
    void this.renew('attention');
  }

  /** Call when the facts have changed. */
  update(): void {
    const hadDuty = this.#hadDuty;
    this.#hadDuty = hasDuty(this.facts());
    if (this.#hadDuty !== hadDuty) void this.renew('attention');
    else if (this.isDormant) void this.#announce();
  }

  /** Resolves when the tab is in its group, or has tried for long enough. */
  async renew(requested: keyof typeof leaseMs): Promise<void> {
    const { context } = this;
    // Rejoining costs every member a new connection, so the tab then stays for a while.
    const kind = this.isDormant ? 'attention' : requested;
    this.#leasedUntil = Math.max(this.#leasedUntil, context.scope.now() + leaseMs[kind]);
    this.#scheduleDeparture();
    if (kind === 'attention') {
      this.#attention.restart(leaseMs.attention);
      this.#setNeeded(true);
    }
    if (this.isDormant) this.#move('online');
    await this.#moved;
  }

  #setNeeded(isNeeded: boolean): void {
    if (isNeeded !== this.#isNeeded) this.context.publish('state', { isNeeded });
    this.#isNeeded = isNeeded;
  }

  #scheduleDeparture(): void {
    const { clock, random } = this.context.platform;
    this.#departure.restart(this.#leasedUntil - clock.now() + random.fraction() * jitterMsMax);
  }

  async #tryToLeave(): Promise<void> {
    const { context } = this;
    if (this.#hadDuty || this.#state !== 'online') return;
    this.#state = 'handing over';
    const isTransferring = context.scope.now() - this.#transferAt < transferGapMs;
    const options = { timeoutMs: slowTransferMsMax };
    const handover = await context.ask(durabilityContract.handOverSoleCopies, {}, options);
    this.#hasSoleCopies = !handover.ok || handover.value.body.soleCopies > 0;
    const view = await context.ask(membershipContract.getView, {});
    this.#state = 'online';
    if (this.#hadDuty || context.scope.now() < this.#leasedUntil) return;
    // Without the server, closed links could not be opened again.
    const mayReturn = view.ok && view.value.body.signaling === 'up';
    if (!mayReturn) await this.renew('attention');
    else if (this.#hasSoleCopies && isTransferring) await this.renew('request');
    else this.#move('dormant');
  }

  #move(to: 'online' | 'dormant'): void {
    const { context } = this;
    this.#state = to;
    this.#moved = this.#moved.then(async () => {
      const isDormant = to === 'dormant';
      if (isDormant) await this.#announce();
      await context.ask(membershipContract.setPresence, { isDormant });
      if (!isDormant) await context.ask(membershipContract.awaitContacts, {});
    });
  }

  async #announce(): Promise<void> {
    const conditions = wakeConditions(this.facts(), this.#hasSoleCopies);
    await this.context.ask(trackerContract.setWakeKeys, conditions);
  }
}
