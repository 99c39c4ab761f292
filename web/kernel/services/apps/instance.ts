// A running app: the state machine that log entries are applied to. The same entries produce the same state on every member.
import { equalBytes } from '../../lib/bytes.ts';
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { ObjectId, PeerId } from '../../lib/ids.ts';
import { parse } from '../../lib/parse.ts';
import { lengthOf } from '../../lib/pieces.ts';
import { addUsed, type Used } from '../../lib/used.ts';
import { decodeValue, encodeValue } from '../../lib/value-codec.ts';
import type { Platform } from '../../platform.ts';
import {
  appStateBytesMax,
  variablesSchema,
  type AppAnswer,
  type AppItem,
  type AppManifest,
  type CallsTurn,
  type RevisedTurn,
  type Revision,
  type Variables,
} from '../../protocol/app.ts';
import type { SandboxJob } from '../../protocol/sandbox.ts';
import type { UsageLine } from '../../protocol/usage.ts';
import type { Cores } from './cores.ts';
import { manifestIn, revised, type KnownApp } from './known.ts';
import type { AppObjects } from './objects.ts';
import { Stage } from './stage.ts';

/** The size of the deduplication table. A retry from an evicted caller would be applied twice. */
const callersMax = 1_000;

export type Answers = readonly AppAnswer[];

/** The result of applying all entries so far. */
export interface Saved {
  /** null until the first call. */
  readonly state: Uint8Array | null;
  /** The last responses sent to each caller. */
  readonly answered: readonly (readonly [caller: PeerId, number: number, answers: Answers])[];
  readonly revision?: Revision | undefined;
  readonly usage?: readonly UsageLine[] | undefined;
}

export interface InstanceNeeds {
  readonly platform: Platform;
  readonly objects: AppObjects;
  readonly cores: Cores;
  /** Why this version of the app may not run here; undefined if it may. */
  whyDenied(app: KnownApp): string | undefined;
}

export class Instance {
  /** Has the revision applied here, which may not be the latest. */
  app: KnownApp;
  readonly answered = new Map<PeerId, { readonly number: number; readonly answers: Answers }>();
  #stage: Stage;
  /** Takes over at the next upgrade. Created in advance so that `kill` always reaches it. */
  #spare: Stage;

  constructor(
    app: KnownApp,
    private readonly needs: InstanceNeeds,
  ) {
    this.#stage = new Stage(needs.cores);
    this.#spare = new Stage(needs.cores);
    this.app = { ...app, manifest: manifestIn(app.signed), revision: undefined };
  }

  /** @throws Error with a user-facing message, as all methods do */
  async start(state: ObjectId | null): Promise<void> {
    return this.restore(state === null ? undefined : await this.needs.objects.saved(state));
  }

  async restore(saved: Saved | undefined): Promise<void> {
    if (saved?.revision) this.app = await revised(this.needs.platform, this.app, saved.revision);
    for (const [caller, number, answers] of saved?.answered ?? []) this.answered.set(caller, { number, answers });
    await this.#open(this.#stage, this.app);
    if (saved?.state) await this.#stage.ask({ kind: 'restore', state: saved.state });
  }

  kill(): void {
    this.#stage.kill();
    this.#spare.kill();
  }

  /** Applies the calls and records each caller's responses. */
  async call(
    turns: readonly CallsTurn[],
    { careful = true, isNew = false },
  ): Promise<{ readonly answers: Answers; readonly used: Used }[]> {
    const items = turns.flatMap(({ calls, at, chance, failed }) =>
      calls.calls.flatMap((call, place): AppItem[] =>
        failed.some((one) => one.call === place) ? [] : [{ kind: 'call', call, caller: calls.identity, at, chance, place, isNew }],
      ),
    );
    const results = await this.#stage.run(items, careful);
    let next = 0;
    return turns.map(({ calls, failed }) => {
      const first = next;
      const answers = calls.calls.map((_, place): AppAnswer => {
        const lost = failed.find((one) => one.call === place);
        if (lost !== undefined) return { ok: false, data: encodeValue(lost.message) };
        const { data, error } = results[next++]!;
        return error === undefined ? { ok: true, data } : { ok: false, data: encodeValue(error) };
      });
      this.answered.delete(calls.caller);
      this.answered.set(calls.caller, { number: calls.number, answers });
      forgetOldest(this.answered, callersMax);
      const sizes = { calls: answers.length, inputBytes: lengthOf(calls.calls), outputBytes: lengthOf(answers.map(({ data }) => data)) };
      return { answers, used: results.slice(first, next).reduce<Used>((sum, { used }) => addUsed(sum, used), sizes) };
    });
  }

  /** Switches to a revised manifest, in a new sandbox if necessary. After a failure the instance is unusable. */
  async revise({ revision, at, chance }: RevisedTurn): Promise<void> {
    const next = await revised(this.needs.platform, this.app, revision);
    const isUpgrade = next.manifest.version !== this.app.manifest.version;
    if (isUpgrade || !runsAlike(this.app.manifest, next.manifest)) {
      const stage = this.#spare;
      await this.#open(stage, next);
      const state = await this.#state(isUpgrade ? { kind: 'retire', at, chance } : { kind: 'save' });
      if (isUpgrade) await stage.ask({ kind: 'inherit', state, at, chance });
      else if (state !== null) await stage.ask({ kind: 'restore', state });
      this.#stage.kill();
      [this.#stage, this.#spare] = [stage, new Stage(this.needs.cores)];
    }
    this.app = next;
  }

  async save(): Promise<Saved> {
    const answered = [...this.answered].map(([caller, { number, answers }]) => [caller, number, answers] as const);
    return { state: await this.#state({ kind: 'save' }), answered, revision: this.app.revision };
  }

  async variables(): Promise<Variables> {
    const parsed = parse(variablesSchema, decodeValue(await this.#stage.ask({ kind: 'variables' })));
    return parsed.success ? parsed.output : { kind: 'custom' };
  }

  async #state(item: AppItem): Promise<Uint8Array | null> {
    return this.answered.size === 0 ? null : this.#stage.ask(item);
  }

  async #open(stage: Stage, app: KnownApp): Promise<void> {
    const { platform, objects, whyDenied } = this.needs;
    const denied = whyDenied(app);
    if (denied !== undefined) throw new Error(denied);
    const job = jobOf(app, await objects.code(app.manifest));
    await stage.open(platform.sandbox, job, (range) => objects.range(app.manifest, range));
  }
}

const argsOf = ({ args }: AppManifest) => args ?? encodeValue(undefined);
export const runsAlike = (a: AppManifest, b: AppManifest) =>
  a.callMs === b.callMs && a.memoryMiB === b.memoryMiB && equalBytes(argsOf(a), argsOf(b));

const jobOf = ({ id, manifest }: KnownApp, code: Uint8Array): SandboxJob => ({
  runtime: manifest.runtime,
  code,
  ...(manifest.shared && { shared: manifest.shared.map(({ role, path, bytes }) => ({ role, path, bytes })) }),
  args: argsOf(manifest),
  seed: id,
  epochMs: manifest.createdAt,
  itemMs: manifest.callMs,
  ...(manifest.memoryMiB && { memoryMiB: manifest.memoryMiB }),
  resultItemBytesMax: appStateBytesMax,
  app: true,
});
