// Divides the donor's memory limit among all sandboxes of the tab. Apps come first, then runs, and
// idle sandboxes get what is left. A sandbox asks before it grows, and is blocked until that fits.
import type { JobId } from '../../../lib/ids.ts';
import { staysWarm } from '../../../protocol/jobs/runtimes.ts';
import { killedWorkerMsMax } from '../../../protocol/limits.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { MemoryState } from '../../../protocol/contracts/executor.ts';
import { unreportedBytesMax, type MemoryUse } from '../../../protocol/sandbox/memory-use.ts';
import { sandboxMiB } from '../../../protocol/sandbox/sandbox-size.ts';
import type { SandboxJob } from '../../../protocol/sandbox/sandbox-types.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import { MemoryNeeds } from './memory-needs.ts';
import {
  holdingsBeyond,
  lostMsOf,
  sumOf,
  victimsOfGrowth,
  type Holding,
} from './memory-victims.ts';

/** A sandbox, as its pool presents it. */
export interface MemoryTenant {
  readonly key: JobId;
  readonly job: SandboxJob;
  readonly isIdle: boolean;
  readonly hasResults: boolean;
  /** Kills a sandbox that no run is using. */
  evict(): void;
}

export interface MemoryRun {
  readonly request: { readonly job: JobId };
  readonly tenant: MemoryTenant | undefined;
  readonly stopCostMs: number;
  readonly isPaused: boolean;
  retryInNewSandbox(): boolean;
  stop(reason: string): void;
}

interface Account {
  readonly tenant: MemoryTenant;
  use: MemoryUse;
  request: { readonly use: MemoryUse; grant(): void; waitsUntil?: number } | undefined;
  /** It is on its way out, but still holds its memory. */
  isLeaving: boolean;
}

interface RunHolding extends Holding {
  readonly run: MemoryRun;
  readonly account: Account;
}

const initialUse = {
  bytes: unreportedBytesMax,
  bytesMax: unreportedBytesMax,
  hasTemporaries: false,
};

export class SharedMemory {
  readonly #needs = new MemoryNeeds();
  /** The most recently used last. */
  readonly #accounts = new Map<MemoryTenant, Account>();
  readonly #timer: Timer;
  #limitMiB = 0;
  #appsMiB = 0;
  readonly #waitingApps: (() => void)[] = [];

  constructor(
    private readonly clock: Clock,
    private readonly runs: () => readonly MemoryRun[],
    private readonly changed: () => void,
    private readonly isWebKit: boolean,
  ) {
    this.#timer = new Timer(clock, () => this.#balance());
  }

  get state(): MemoryState {
    const staying = [...this.#accounts.values()].filter(({ isLeaving }) => !isLeaving);
    return {
      usedMiB: this.#appsMiB + this.#totalMiB(staying),
      forJobsMiB: this.#forJobsMiB,
      needs: this.#needs.list(),
      open: staying.map(({ tenant }) => tenant.key).toSorted(),
    };
  }

  limit(limitMiB: number): void {
    if (limitMiB === this.#limitMiB) return;
    this.#limitMiB = limitMiB;
    this.#timer.restart(0);
  }

  /** Resolves once the jobs have made room. */
  reserveForApps(appsMiB: number): Promise<void> {
    this.#appsMiB = appsMiB;
    this.#timer.restart(0);
    return new Promise((resolve) => this.#waitingApps.push(resolve));
  }

  /** Whether these runs fit together, once each has grown as its job is expected to. */
  fits(runs: readonly MemoryRun[]): boolean {
    const expectedMiB = ({ request, tenant }: MemoryRun) =>
      Math.max(this.#needs.of(request.job).expectedMiB, tenant ? this.heldMiB(tenant) : 0);
    return runs.length === 1 || sumOf(runs, expectedMiB) <= this.#forJobsMiB;
  }

  /** The jobs of the idle interpreters. */
  get idleInterpreters(): JobId[] {
    return [...this.#accounts.keys()].flatMap(({ key, job, isIdle }) =>
      isIdle && staysWarm(job) ? [key] : [],
    );
  }

  heldMiB(tenant: MemoryTenant): number {
    const account = this.#accounts.get(tenant);
    return account === undefined ? 0 : this.#sizeMiB(account);
  }

  /** `predecessor`: the tenant whose Worker it takes over. */
  open(tenant: MemoryTenant, predecessor?: MemoryTenant): void {
    const use = (predecessor && this.#accounts.get(predecessor)?.use) ?? initialUse;
    if (predecessor !== undefined) this.#accounts.delete(predecessor);
    this.#accounts.set(tenant, { tenant, use, request: undefined, isLeaving: false });
    this.#needs.expect(tenant.key, sandboxMiB(tenant.job, initialUse.bytes, this.isWebKit));
    this.#timer.restart(0);
  }

  /** Without `grant`, the sandbox has already grown. */
  grow(tenant: MemoryTenant, use: MemoryUse, grant?: () => void): void {
    const account = this.#accounts.get(tenant);
    if (account === undefined) return;
    if (grant === undefined) account.use = use;
    else account.request = { use, grant };
    if (use.hasTemporaries) this.#needs.onTemporaries(tenant.key);
    this.#needs.expect(tenant.key, this.#sizeMiB(account, use));
    this.#balance();
  }

  /** Its run has finished. */
  release(tenant: MemoryTenant): void {
    const account = this.#accounts.get(tenant)!;
    this.#accounts.delete(tenant);
    this.#accounts.set(tenant, account);
    this.#needs.onRunFinished(tenant.key);
    // If it finished while it was being stopped, it is an ordinary idle sandbox.
    account.isLeaving = false;
    if ([...this.#accounts.values()].some(({ request }) => request)) this.#balance();
    else this.#timer.restart(0);
  }

  /** Idempotent. A Worker that was computing holds its memory until the browser has ended it. */
  close(tenant: MemoryTenant): void {
    const account = this.#accounts.get(tenant);
    if (account === undefined) return;
    const forget = () => {
      this.#accounts.delete(tenant);
      this.#timer.restart(0);
    };
    if (tenant.isIdle) return forget();
    [account.isLeaving, account.request] = [true, undefined];
    this.clock.after(killedWorkerMsMax, forget);
    this.#timer.restart(0);
  }

  get #forJobsMiB(): number {
    return Math.max(0, this.#limitMiB - this.#appsMiB);
  }

  /** An upper bound can make a sandbox run alone, but never rules it out. */
  #sizeMiB({ tenant: { job, key }, use: held }: Account, use = held): number {
    const knownMiB = sandboxMiB(job, Math.max(use.bytes, initialUse.bytes), this.isWebKit);
    if (this.#needs.of(key).hasTemporaries) return knownMiB;
    const upperMiB = sandboxMiB(job, use.bytesMax, this.isWebKit);
    return Math.max(knownMiB, Math.min(upperMiB, this.#forJobsMiB));
  }

  #totalMiB(accounts: Iterable<Account> = this.#accounts.values()): number {
    return sumOf(accounts, (account) => this.#sizeMiB(account));
  }

  #wantedMiB(account: Account): number {
    return this.#sizeMiB(account, account.request?.use);
  }

  /** The one with the most to lose first. */
  #holdings(): RunHolding[] {
    return this.runs()
      .flatMap((run) => {
        const account = run.tenant && this.#accounts.get(run.tenant);
        if (account === undefined || account.isLeaving) return [];
        return [{ run, account, heldMiB: this.#sizeMiB(account), stopCostMs: run.stopCostMs }];
      })
      .toSorted((a, b) => b.stopCostMs - a.stopCostMs);
  }

  #balance(): void {
    this.#timer.cancel();
    this.#stopOversized();
    this.#stop(holdingsBeyond(this.#holdings(), this.#forJobsMiB));
    const holdings = this.#holdings();
    let freeMiB = this.#forJobsMiB - sumOf(holdings, ({ heldMiB }) => heldMiB);
    const served: Account[] = [];
    const blocked: RunHolding[] = [];
    for (const holding of holdings.filter(({ account }) => account.request)) {
      const moreMiB = this.#wantedMiB(holding.account) - holding.heldMiB;
      if (moreMiB > freeMiB) blocked.push(holding);
      else {
        freeMiB -= moreMiB;
        served.push(holding.account);
      }
    }
    for (const account of [...this.#accounts.values()].toReversed()) {
      if (account.isLeaving || holdings.some((one) => one.account === account)) continue;
      if (this.#wantedMiB(account) > freeMiB) account.tenant.evict();
      else {
        freeMiB -= this.#wantedMiB(account);
        served.push(account);
      }
    }
    for (const account of served) this.#grantIfFree(account);
    if (this.#totalMiB() <= this.#forJobsMiB)
      for (const resolve of this.#waitingApps.splice(0)) resolve();
    this.#unblock(blocked, holdings);
    this.changed();
  }

  #stopOversized(): void {
    for (const account of this.#accounts.values()) {
      const wantedMiB = this.#wantedMiB(account);
      if (account.isLeaving || wantedMiB <= this.#forJobsMiB) continue;
      const { key, job, hasResults } = account.tenant;
      const holdings = this.#holdings().filter((one) => one.account === account);
      // Earlier items may have filled an interpreter, so only a fresh one shows what the job needs.
      if (staysWarm(job) && holdings[0]?.run.retryInNewSandbox()) account.isLeaving = true;
      else {
        if (!staysWarm(job) || !hasResults) this.#needs.require(key, wantedMiB);
        this.#stop(holdings);
      }
    }
  }

  #grantIfFree(account: Account): void {
    const { request } = account;
    if (request === undefined) return;
    const moreMiB = this.#wantedMiB(account) - this.#sizeMiB(account);
    if (moreMiB > 0 && this.#totalMiB() + moreMiB > this.#forJobsMiB) return;
    [account.use, account.request] = [request.use, undefined];
    request.grant();
  }

  /**
   * A blocked run waits for another to finish, for as long as the work that would be lost otherwise.
   * As in the ski rental problem, that costs at most twice as much as the best choice in hindsight.
   */
  #unblock(blocked: readonly RunHolding[], holdings: readonly RunHolding[]): void {
    const now = this.clock.now();
    const isDeadlock = holdings.every((one) => one.run.isPaused || blocked.includes(one));
    let dueAt = Infinity;
    for (const growing of blocked.toReversed()) {
      const others = holdings.filter((one) => one !== growing);
      const roomMiB = this.#forJobsMiB - this.#wantedMiB(growing.account);
      const victims = victimsOfGrowth(growing, others, roomMiB);
      const waitsUntil = (growing.account.request!.waitsUntil ??= now + lostMsOf(victims));
      // Without victims, it is waiting for memory that another run is about to be granted.
      if (victims.length === 0) delete growing.account.request!.waitsUntil;
      else if (isDeadlock || waitsUntil <= now) return this.#stop(victims);
      else dueAt = Math.min(dueAt, waitsUntil);
    }
    if (dueAt < Infinity) this.#timer.restart(dueAt - now);
  }

  #stop(victims: readonly RunHolding[]): void {
    for (const { run, account } of victims) {
      account.isLeaving = true;
      run.stop('The donor has no memory to spare for this run.');
    }
  }
}
