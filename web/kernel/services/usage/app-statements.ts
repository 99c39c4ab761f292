// Polls the usage counters of apps, saves them as statements, and samples them for anomalies.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { roundUsed } from '../../../protocol/usage/resource-usage.ts';
import { appsContract, type AppView } from '../../../protocol/contracts/apps.ts';
import { measures } from '../../../protocol/contracts/usage.ts';
import type { UsageLine } from '../../../protocol/usage-schemas.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import { AnomalyDetector } from './anomalies/anomaly-detector.ts';
import { AppSamples } from './anomalies/app-samples.ts';
import type { AnomalyHistoryStore } from './history-store.ts';
import type { StatementStore } from './statement-store.ts';

const pollMsMax = 8_000;
const appsInMemoryMax = 32;

export class AppStatements {
  readonly #samples = new Map<string, Promise<AppSamples>>();

  constructor(
    private readonly bus: ScopedBus,
    private readonly openStore: () => Promise<StatementStore>,
    private readonly histories: AnomalyHistoryStore,
  ) {}

  samplesOf(app: string): Promise<AppSamples> {
    const samples =
      this.#samples.get(app) ??
      this.histories
        .load(app)
        .then((stored) => new AppSamples(new AnomalyDetector(measures, stored)));
    this.#samples.delete(app);
    this.#samples.set(app, samples);
    evictOldest(this.#samples, appsInMemoryMax);
    return samples;
  }

  /**
   * An app's counters are with its keepers. While they do not respond, the last statement stands.
   */
  async refresh(app: AppView): Promise<void> {
    const {
      id,
      manifest: { name, createdAt },
      history,
    } = app;
    const store = await this.openStore();
    const ended = history.members.length === 0;
    const lines = await this.sample(app);
    const before = store.get(id)?.statement;
    const fresh = lines
      ? {
          id,
          name,
          createdAt,
          lines: lines.map((line) => ({ ...line, used: roundUsed(line.used) })),
          pending: 0,
        }
      : {
          id,
          name,
          createdAt,
          lines: before?.lines ?? [],
          pending: ended ? (before?.pending ?? 1) : 1,
        };
    if (JSON.stringify(fresh) !== JSON.stringify(before))
      await store.put({ statement: fresh, events: 0 });
  }

  /** Polls the counters for the anomaly detector, and returns them; undefined without a response. */
  async sample({ id, history, problem }: AppView): Promise<UsageLine[] | undefined> {
    if (history.members.length === 0 || problem !== '') return undefined;
    const reply = await this.bus.ask(appsContract.getUsage, { app: id }, { timeoutMs: pollMsMax });
    if (!reply.ok) return undefined;
    const { lines } = reply.value.body;
    const samples = await this.samplesOf(id);
    samples.add(lines, this.bus.scope.wall());
    await this.histories.save(id, samples.detector.histories());
    return lines;
  }
}
