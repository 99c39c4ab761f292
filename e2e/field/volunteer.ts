// One donor's machine: a browser with its own process and disk, and what its owner can do to it.
import { expect, type Page } from '@playwright/test';
import type { Limits, Metrics } from '../../web/client/api/types.ts';
import { openProfile, type PeerOptions } from '../harness/cluster.ts';
import type { Profile } from '../harness/profile.ts';
import { donatedStates, Timesheet } from './timesheet.ts';

const keyPressIntervalMs = 1_000;
const sampleIntervalMs = 250;
const pageLoadMsMax = 120_000;

export interface VolunteerOptions {
  readonly browser?: PeerOptions;
  /** Those that differ from the site's defaults. */
  readonly limits?: Partial<Limits>;
}

export class Volunteer {
  readonly timesheet = new Timesheet();
  /** The jobs on which it has worked. */
  readonly jobs = new Set<string>();
  #status = '';
  #profile!: Profile;
  #page!: Page;
  #frozenProcess: number | undefined;
  #typing: NodeJS.Timeout | undefined;
  #sampling: NodeJS.Timeout | undefined;

  constructor(
    private readonly site: string,
    private readonly options: VolunteerOptions,
    private readonly log: (message: string) => void,
  ) {}

  /** Undefined until it has joined. */
  get profile(): Profile | undefined {
    return this.#profile;
  }

  /** With a new identity and an empty store. */
  async join(): Promise<void> {
    this.#profile = await openProfile({
      browser: 'own',
      cachesSite: true,
      ...this.options.browser,
    });
    await this.openTab();
  }

  async leave(): Promise<void> {
    this.#goOffline();
    await this.#profile.close();
  }

  async openTab(): Promise<void> {
    const page = (this.#page = await this.#profile.context.newPage());
    page.setDefaultTimeout(pageLoadMsMax);
    page.on('console', (message) => this.log(`console: ${message.text()}`));
    page.on('pageerror', (error) => this.log(`page error: ${error.stack}`));
    page.on('crash', () => this.log('the tab crashed'));
    await page.addInitScript(emulateOwnMachine);
    await this.#load(() => page.goto(this.site));
  }

  async closeTab(): Promise<void> {
    this.#goOffline();
    await this.#page.close();
  }

  async reload(): Promise<void> {
    this.#goOffline();
    await this.#load(() => this.#page.reload());
  }

  async kill(): Promise<void> {
    this.#goOffline();
    await this.#profile.kill();
  }

  async restart(): Promise<void> {
    await this.#profile.reopen();
    await this.openTab();
  }

  /** Stops the browser's whole process group without notice, like closing a laptop. */
  async freeze(): Promise<void> {
    this.#frozenProcess = await this.#profile.processId();
    process.kill(-this.#frozenProcess, 'SIGSTOP');
    this.#goOffline();
  }

  thaw(): void {
    if (this.#frozenProcess === undefined) return;
    process.kill(-this.#frozenProcess, 'SIGCONT');
    this.#frozenProcess = undefined;
    this.#goOnline();
  }

  async startTyping(): Promise<void> {
    const press = () => this.#page.keyboard.press('a');
    await press();
    this.#typing = setInterval(() => void press().catch(this.#logError), keyPressIntervalMs);
    // Fails the run if typing disturbs nothing.
    await this.#page.waitForFunction(
      () => globalThis.lull.metrics().resources.workersAllowed === 0,
    );
  }

  stopTyping(): void {
    clearInterval(this.#typing);
  }

  async stop(): Promise<void> {
    this.stopTyping();
    this.thaw();
    this.#goOffline();
    await this.profile?.close();
  }

  async #load(navigate: () => Promise<unknown>): Promise<void> {
    // A first visit fails if the server is down, or goes down before the page has all its code.
    await expect(async () => {
      await navigate();
      await this.#page.waitForFunction(() => globalThis.lull?.ready.then(() => true));
    }).toPass({ timeout: pageLoadMsMax });
    const { name, peer } = await this.#page.evaluate(async (limits) => {
      const { lull } = globalThis;
      if (lull.metrics().resources.consent !== true) await lull.donate(true, limits);
      return lull.self;
    }, this.options.limits);
    this.log(`joined as ${name}, peer ${peer}`);
    this.#goOnline();
  }

  /** A tab that does not answer stays in its last state, so a hang counts as wasted time. */
  #goOnline(): void {
    const sampling = setInterval(() => {
      this.#page
        .evaluate(() => globalThis.lull.metrics())
        .then(
          (metrics) =>
            this.#sampling === sampling && this.#enter(stateOf(metrics), metrics.running),
          (error: Error) => this.#sampling === sampling && this.#logError(error),
        );
    }, sampleIntervalMs);
    this.#sampling = sampling;
  }

  #goOffline(): void {
    clearInterval(this.#sampling);
    this.#sampling = undefined;
    this.#enter('offline');
  }

  #enter(state: string, runs: Metrics['running'] = []): void {
    for (const { job } of runs) this.jobs.add(job);
    const status = [
      state,
      ...runs.map(({ range, phase }) => `items ${range.join('..')} ${phase}`),
    ].join('; ');
    if (status === this.#status) return;
    this.#status = status;
    this.timesheet.enter(state);
    this.log(status);
  }

  readonly #logError = ({ message }: Error) => this.log(message);
}

/**
 * Two cores, of which the default settings donate one. Without the sensors of CPU load, because
 * volunteers that share a machine would yield to each other.
 */
function emulateOwnMachine(): void {
  Object.defineProperty(navigator, 'hardwareConcurrency', { value: 2 });
  Reflect.deleteProperty(globalThis, 'PressureObserver');
  globalThis.Worker = new Proxy(Worker, {
    construct(target, [url, options]: ConstructorParameters<typeof Worker>) {
      if (options?.name === 'lull-scout') throw new Error('This machine has no scout.');
      return new target(url, options);
    },
  });
  // A visible page also yields when it lags, so this one is visible only around its owner's visits.
  let visibleUntil = 0;
  addEventListener('keydown', () => (visibleUntil = performance.now() + 15_000), true);
  Object.defineProperty(document, 'visibilityState', {
    get() {
      return performance.now() < visibleUntil ? 'visible' : 'hidden';
    },
  });
}

function stateOf({ resources, running }: Metrics): string {
  if (resources.workersAllowed === 0) return `withheld: ${resources.reason.code}`;
  const isRunning = running.some(({ phase }) => phase === 'running');
  return isRunning ? donatedStates.running : donatedStates.waiting;
}
