// Detects whether a forced restart lost calls. The keeper whose log was chosen records where the
// new history forks from the old one. Tabs with a fenced log report their last call to the primary,
// which compares it with that position. Followers copy the primary's record.
import * as v from 'valibot';
import type { PeerId } from '../../../../lib/ids.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { WriteOp } from '../../../../platform/ports.ts';
import type { AppId } from '../../../../protocol/app-schemas.ts';
import {
  appsContract,
  forksMax,
  lineageSchema,
  type HistoryPosition,
  type Lineage,
} from '../../../../protocol/contracts/apps.ts';
import { comparePositions } from '../raft/raft-types.ts';
import type { AppsContext } from '../registry/app-registry.ts';

const recordsSchema = v.array(v.strictTuple([v.number(), lineageSchema]));
const emptyLineage: Lineage = { forks: [], ahead: [] };

export class ForkTracker {
  /** Keyed by app and history. */
  readonly #lineages = new Map<AppId, Map<number, Lineage>>();

  constructor(private readonly context: AppsContext) {}

  async load(): Promise<void> {
    const prefix = this.#key('');
    const stored = await this.context.platform.storage.entries('meta', prefix);
    for (const [key, value] of stored.ok ? stored.value : []) {
      const records = parse(
        recordsSchema,
        value instanceof Uint8Array ? decodeWire(value) : undefined,
      );
      if (records.success) this.#lineages.set(key.slice(prefix.length), new Map(records.output));
    }
  }

  get(app: AppId, history: number): Lineage {
    return this.#lineages.get(app)?.get(history) ?? emptyLineage;
  }

  /** `history` continues the log that ends at `fork`. */
  begin(app: AppId, history: number, fork: HistoryPosition): void {
    this.#merge(app, history, { forks: [...this.get(app, fork.history).forks, fork], ahead: [] });
  }

  /**
   * Called on the primary. If the fork was not recorded, as after a restart from a snapshot, every
   * call counts as lost.
   */
  compare(app: AppId, history: number, lastCall: HistoryPosition): void {
    const fork = this.get(app, history).forks.find((one) => one.history === lastCall.history);
    const isAhead =
      lastCall.history < history && (fork === undefined || comparePositions(lastCall, fork) > 0);
    if (isAhead) this.#merge(app, history, { forks: [], ahead: [lastCall.history] });
  }

  async copyFrom(peer: PeerId, app: AppId, history: number): Promise<void> {
    const reply = await this.context.ask(appsContract.getLineage, { app, history }, { peer });
    if (reply.ok) this.#merge(app, history, reply.value.body);
  }

  /** A warning for the owner; '' if no calls are known to be lost. */
  warning(app: AppId, history: number): string {
    const latest = this.get(app, history).ahead.at(-1);
    return latest === undefined
      ? ''
      : `History ${latest} has calls that this history lacks. \`lull apps restart <app> --history ${latest}\` switches to it, and sets this history's later calls aside.`;
  }

  /** Deletes the records of all other apps. */
  retain(isNeeded: (app: AppId) => boolean): void {
    for (const app of this.#lineages.keys()) {
      if (isNeeded(app)) continue;
      this.#lineages.delete(app);
      this.#write({ table: 'meta', key: this.#key(app), delete: true });
    }
  }

  #merge(app: AppId, history: number, added: Lineage): void {
    const before = this.get(app, history);
    const forks =
      added.forks.length > before.forks.length ? added.forks.slice(-forksMax) : before.forks;
    const ahead = [...new Set([...before.ahead, ...added.ahead])]
      .toSorted((a, b) => a - b)
      .slice(-forksMax);
    if (forks === before.forks && ahead.join() === before.ahead.join()) return;
    const lineages = (this.#lineages.get(app) ?? new Map<number, Lineage>()).set(history, {
      forks,
      ahead,
    });
    this.#lineages.set(app, lineages);
    this.#write({ table: 'meta', key: this.#key(app), value: encodeWire([...lineages]) });
  }

  #write(operation: WriteOp): void {
    void this.context.platform.storage.write([operation]);
  }

  #key(app: AppId): string {
    return `forks/${this.context.self.network}/${app}`;
  }
}
