// Decides whether an item of a checked job may fail as disputed (rule 14), based on what the tabs
// actually computed.
import type { IdentityId, JobId } from '../../../web/lib/ids.ts';
import { unwrap } from '../../../web/lib/outcome.ts';
import { membershipContract } from '../../../web/protocol/contracts/membership.ts';
import type { EventBody } from '../../../web/protocol/jobs/ledger-event.ts';
import type { AnyServiceFactory } from '../../../web/kernel/service-catalogue.ts';
import type { Bus } from '../../../web/platform/service.ts';
import { patchHandler } from '../testing/plants.ts';
import type { PlantedBug } from '../world/world.ts';
import { ledgerContract } from '../../../web/protocol/contracts/ledger.ts';
import type { SimJob } from '../scenario/sim-job.ts';

/** An item fails after this many results without a quorum. */
const resultsMax = 5;

export class DisputeChecker {
  /** By job and item: the tabs that returned a wrong value. */
  readonly #wrong = new Map<string, Set<number>>();
  /** By job and item: the fewest donors that a tab saw when it declared a tie. */
  readonly #donorsAtTie = new Map<string, number>();

  constructor(private readonly jobs: readonly SimJob[]) {}

  returnedWrong(job: SimJob, item: number, tab: number): void {
    const key = `${job.number} ${item}`;
    this.#wrong.set(key, (this.#wrong.get(key) ?? new Set()).add(tab));
  }

  /** Adds an observer of declared ties to `plant`. */
  observing(plant: PlantedBug = {}): PlantedBug {
    const service: PlantedBug['service'] = (name, factory, tab) => {
      const planted = plant.service?.(name, factory, tab) ?? factory;
      const observed: AnyServiceFactory = (context) => {
        const observer = patchHandler(ledgerContract.createEvent, (before) => (request, call) => {
          void this.#observe(context, request);
          return before(request, call);
        });
        return observer.service!(name, planted, tab)(context);
      };
      return observed;
    };
    return { ...plant, service };
  }

  async #observe(bus: Bus, { job, body }: { job: JobId; body: EventBody }): Promise<void> {
    if (body.kind !== 'tied' || body.range[1] - body.range[0] > 1) return;
    const { members } = unwrap(await bus.ask(membershipContract.getView, {})).body;
    const donors = members.filter(
      ({ status, offer }) => status === 'alive' && (offer?.sandbox.workersAllowed ?? 0) > 0,
    );
    const count = new Set<IdentityId>(donors.map(({ identity }) => identity)).size;
    const key = `${this.jobs.find(({ id }) => id === job)?.number} ${body.range[0]}`;
    this.#donorsAtTie.set(key, Math.min(count, this.#donorsAtTie.get(key) ?? Infinity));
  }

  /** True if a tab returned a wrong value and too few others were available for a quorum. */
  mayFail({ number, plan }: SimJob, item: number): boolean {
    const key = `${number} ${item}`;
    const wrong = this.#wrong.get(key)?.size ?? 0;
    const { redundancy } = plan.shardable!;
    const quorum = typeof redundancy === 'number' ? redundancy : 2;
    return (
      wrong > 0 && Math.min(resultsMax, this.#donorsAtTie.get(key) ?? Infinity) - wrong < quorum
    );
  }
}
