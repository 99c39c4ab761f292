// Caches what the kernel publishes about this tab and its group, and tracks kernel restarts.
import { executorContract, type Running } from '../../../protocol/contracts/executor.ts';
import { groupsContract, type GroupsView } from '../../../protocol/contracts/groups.ts';
import {
  membershipContract,
  type GroupView,
  type Member,
} from '../../../protocol/contracts/membership.ts';
import { resourcesContract, type ResourceState } from '../../../protocol/contracts/resources.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { Bus } from '../../../platform/service.ts';
import { LullError } from '../errors.ts';
import { groupConstraintsOf } from '../status/job-status.ts';
import type { Metrics } from '../../api/types.ts';

export class KernelMonitor {
  /** This tab's own group. Undefined until it is first published. */
  group: GroupView | undefined;
  /** The neighbouring groups. Undefined until they are first published. */
  groups: GroupsView | undefined;
  #membersKey = '';
  #resources: ResourceState | undefined;
  #running: readonly Running[] = [];
  #contribution: Metrics['contributed'] = { parts: 0, items: 0, cpuMs: 0, itemsPerSecond: 0 };
  #lastHandover: Metrics['handOver'];
  #generation = 0;

  get members(): readonly Member[] {
    return this.group?.members ?? [];
  }

  /** Call with each new kernel. */
  watch(bus: Bus, onMembersChanged: () => void): void {
    this.#generation++;
    bus.watch(membershipContract, 'view', (next) => {
      this.group = next;
      const key = next.members
        .map(({ peer, status, store }) => `${peer} ${status} ${store}`)
        .join();
      if (key === this.#membersKey) return;
      this.#membersKey = key;
      onMembersChanged();
    });
    bus.watch(groupsContract, 'view', (next) => (this.groups = next));
    bus.watch(resourcesContract, 'state', (next) => (this.#resources = next));
    bus.watch(executorContract, 'running', (next) => (this.#running = next.running));
    bus.watch(schedulerContract, 'given', (next) => (this.#contribution = next));
    bus.watch(schedulerContract, 'handOver', (next) => (this.#lastHandover = next));
  }

  /**
   * Runs work that takes several requests, and starts it over if it fails across a restart: the new
   * kernel missed the earlier requests.
   */
  async retryOnRestart<T>(work: () => Promise<T>): Promise<T> {
    for (;;) {
      const before = this.#generation;
      try {
        return await work();
      } catch (error) {
        if (this.#generation === before || (error instanceof LullError && error.code === 'aborted'))
          throw error;
      }
    }
  }

  metrics(): Metrics {
    if (this.#resources === undefined)
      throw new LullError('overloaded', 'The kernel is still starting: await lull.ready first.');
    const { constraints, message } = groupConstraintsOf(this.members);
    return {
      resources: this.#resources,
      running: this.#running,
      contributed: this.#contribution,
      ...(this.#lastHandover && { handOver: this.#lastHandover }),
      constraints,
      message,
    };
  }
}
