// Runs a pool's script on disturbed volunteers, then lets it finish undisturbed, and checks it.
import { appendFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../web/platform/ports.ts';
import { HomeNetworks } from '../harness/nat-networks.ts';
import type { RunningProgram } from '../harness/shell.ts';
import { describeTabs } from '../harness/tab-states.ts';
import type { Scenario } from './scenario.ts';
import { drawSchedule, type Incident } from './schedule.ts';
import { donatedStates, Timesheet } from './timesheet.ts';
import { Volunteer } from './volunteer.ts';
import { Workload } from './workload.ts';

/** The work as a share of the volunteers' whole time: enough to outlast the disturbances. */
const workShare = 0.65;
/** A run has stalled if no result arrives in the time of this many of the longest items. */
const stallItems = 3;
const snapshotIntervalMs = 15_000;

export class FieldRun {
  readonly #ended = new AbortController();
  #volunteers: readonly Volunteer[] = [];
  #startedAt = 0;

  /** `seconds`: how long the disturbances go on. `folder` receives the logs and files. */
  constructor(
    private readonly scenario: Scenario,
    private readonly seconds: number,
    private readonly folder: string,
  ) {}

  /** @throws on a wrong answer or a stall */
  async run(random: Random): Promise<void> {
    const { scenario, seconds } = this;
    const schedule = drawSchedule(scenario, seconds, random);
    const workSeconds = workShare * scenario.volunteers.length * seconds;
    const workload = new Workload(this.folder, scenario.item, workSeconds, random);
    const routers = [scenario.submitter, ...scenario.volunteers].map(({ router }) => router);
    const homes = await HomeNetworks.create(Object.keys(routers), scenario.line);
    this.#volunteers = scenario.volunteers.map((options, at) => {
      const browser = {
        into: homes.into(`${at + 1}`).join(' '),
        extraArgs: homes.chromiumArgs,
        ...options.browser,
      };
      return new Volunteer(homes.url, { ...options, browser }, (text) =>
        this.#log(`donor ${at}: ${text}`),
      );
    });
    const profiles = () => this.#volunteers.flatMap(({ profile }) => profile ?? []);
    const jobs = () => [...new Set(this.#volunteers.flatMap((volunteer) => [...volunteer.jobs]))];
    const snapshot = async () =>
      this.#log(`load ${loadavg()[0]}\n${await describeTabs(profiles(), jobs())}`, 'tabs.log');
    const snapshots = setInterval(() => void snapshot(), snapshotIntervalMs);
    try {
      for (const [home, router] of Object.entries(routers)) homes.setRouter(home, router);
      await homes.serve('default', scenario.serverEnv);
      for (const volunteer of this.#volunteers) await volunteer.join();
      this.#print(
        `${workload.samples.size} items, ${schedule.length} disturbances in ${seconds} s`,
      );
      const script = await workload.start(homes.url, homes.into('0'));
      this.#startedAt = performance.now();
      const report = (period: string) =>
        this.#report(period, workload.usefulSeconds(script.output));
      const disturbed = Promise.all([
        ...this.#volunteers.map((_, at) => this.#disturb(at, schedule)),
        this.#restartServer(homes),
        this.#until(seconds).then(() => report('While disturbed')),
      ]);
      const finished = this.#follow(script);
      await Promise.race([finished, disturbed.then(() => finished)]);
      report('Whole run');
      await workload.verify(script.output);
      this.#print("The answer and the files equal a plain loop's.");
    } catch (error) {
      this.#print(`Failed; the logs are in ${this.folder}. ${String(error)}`);
      await snapshot();
      throw error;
    } finally {
      this.#ended.abort();
      clearInterval(snapshots);
      await Promise.allSettled(this.#volunteers.map((volunteer) => volunteer.stop()));
      await workload.close();
      await homes.close();
    }
  }

  async #disturb(at: number, schedule: readonly Incident[]): Promise<void> {
    for (const { disturbance, volunteer, from, until } of schedule) {
      if (volunteer !== at) continue;
      await this.#until(from);
      this.#print(`donor ${at}: ${disturbance.name}, ${until - from} s`);
      await disturbance.begin(this.#volunteers[at]!);
      await this.#until(until);
      await disturbance.end?.(this.#volunteers[at]!);
    }
  }

  async #restartServer(homes: HomeNetworks): Promise<void> {
    const { outage, serverEnv } = this.scenario;
    const from = outage.afterShare * this.seconds;
    await this.#until(from);
    this.#print(`server: crash, ${outage.seconds} s`);
    await homes.killServers();
    await this.#until(from + outage.seconds);
    await homes.serve('default', serverEnv);
  }

  /** Prints the script's output until it ends. Rejects if it stalls. */
  #follow({ child, ended }: RunningProgram): Promise<unknown> {
    const stallSeconds = stallItems * this.scenario.item[1];
    for (const stream of [child.stdout, child.stderr])
      createInterface(stream).on('line', (line) => this.#print(`script: ${line}`));
    return new Promise((resolve, reject) => {
      const stall = () => reject(new Error(`The script had no result for ${stallSeconds} s.`));
      const watchdog = setTimeout(stall, 1_000 * stallSeconds).unref();
      child.stdout.on('data', () => watchdog.refresh());
      ended.then(resolve, reject);
    });
  }

  #report(period: string, useful: number): void {
    const spent = Timesheet.total(
      this.#volunteers.map(({ timesheet }) => timesheet),
      this.#startedAt,
    );
    const donated = Object.values(donatedStates).reduce(
      (sum, state) => sum + (spent.get(state) ?? 0),
      0,
    );
    const share = `useful share ${(useful / donated).toFixed(2)} (${useful} of ${donated.toFixed(0)} donated seconds)`;
    const rows = [...spent.keys()]
      .toSorted()
      .map((state) => `${spent.get(state)!.toFixed(0).padStart(14)} s  ${state}`);
    this.#print([`${period}: ${share}`, ...rows].join('\n'));
  }

  /** Rejects once the run has ended. */
  #until(seconds: number): Promise<void> {
    const ms = Math.max(0, this.#startedAt + 1_000 * seconds - performance.now());
    return sleep(ms, undefined, { signal: this.#ended.signal });
  }

  #print(text: string): void {
    console.log(timestamped(text));
    this.#log(text);
  }

  #log(text: string, file = 'events.log'): void {
    appendFileSync(join(this.folder, file), `${timestamped(text)}\n`);
  }
}

const timestamped = (text: string) => `${new Date().toISOString().slice(11, 21)} ${text}`;
