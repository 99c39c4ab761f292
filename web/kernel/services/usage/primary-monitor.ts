// Watches the apps that this tab leads, and gives one up when its calls have become slow here. The
// primary does this itself, because the owner may be away.
import { appsContract, type AppView } from '../../../protocol/contracts/apps.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import { slowFactor } from './anomalies/anomaly-detector.ts';
import type { AppStatements } from './app-statements.ts';

const sampleEveryMs = 2_000;

export class PrimaryMonitor {
  #led: readonly AppView[] = [];
  readonly #timer: Timer;

  constructor(
    private readonly bus: ScopedBus,
    private readonly statements: AppStatements,
  ) {
    this.#timer = new Timer(bus.scope, () => void this.#checkAll());
  }

  onApps(apps: readonly AppView[]): void {
    this.#led = apps.filter(
      ({ here, standing }) => here && standing?.primary === this.bus.self.peer && !standing.asleep,
    );
    this.#schedule();
  }

  #schedule(): void {
    if (this.#led.length > 0) this.#timer.start(sampleEveryMs);
  }

  async #checkAll(): Promise<void> {
    await Promise.all(this.#led.map((app) => this.#check(app)));
    this.#schedule();
  }

  async #check(app: AppView): Promise<void> {
    if ((await this.statements.sample(app)) === undefined) return;
    const { peer, identity } = this.bus.self;
    const samples = await this.statements.samplesOf(app.id);
    // The latest calls must be slow too: the finding may date from an earlier term of this tab.
    const isSlow = samples
      .findings(peer)
      .some(
        ({ donor, measure, factor, range }) =>
          measure === 'time' &&
          factor >= slowFactor &&
          donor === identity &&
          range[1] === samples.calls,
      );
    if (isSlow) await this.bus.ask(appsContract.stepDown, { app: app.id });
  }
}
