// A running app: the state machine that log entries are applied to. The same entries produce the
// same state on every member.
import { equalBytes } from '../../../../lib/bytes/bytes.ts';
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { ObjectId, PeerId } from '../../../../lib/ids.ts';
import { modulePathsOf } from '../../../../protocol/jobs/syscall-layer-types.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import { addUsed, type ResourceUsage } from '../../../../protocol/usage/resource-usage.ts';
import { decodePlain, encodeValue } from '../../../../lib/encoding/value-codec.ts';
import type { Platform } from '../../../../platform/ports.ts';
import {
  appStateBytesMax,
  variablesSchema,
  type AppResponse,
  type AppItem,
  type AppManifest,
  type CallsCommand,
  type RevisionCommand,
  type Variables,
} from '../../../../protocol/app-schemas.ts';
import type { SandboxJob } from '../../../../protocol/sandbox/sandbox-types.ts';
import { parseAppManifest, applyRevision, type RegisteredApp } from '../registry/registered-app.ts';
import type { AppObjects } from './app-object-store.ts';
import type { AppResponses, SavedApp } from './saved-app.ts';
import { AppSandbox, type AppSandboxDeps } from './app-sandbox.ts';

/** The size of the deduplication table. A retry from an evicted caller would be applied twice. */
const callersMax = 1_000;

export interface AppInstanceDeps extends AppSandboxDeps {
  readonly platform: Platform;
  readonly objects: AppObjects;
  /** Why this version of the app may not run here; undefined if it may. */
  denialReason(app: RegisteredApp): string | undefined;
}

export class AppInstance {
  /** Has the revision applied here, which may not be the latest. */
  app: RegisteredApp;
  readonly lastResponses = new Map<
    PeerId,
    { readonly number: number; readonly answers: AppResponses }
  >();
  #sandbox: AppSandbox;
  /** Takes over at the next upgrade. Created in advance so that `kill` always reaches it. */
  #spareSandbox: AppSandbox;

  constructor(
    app: RegisteredApp,
    private readonly deps: AppInstanceDeps,
  ) {
    this.#sandbox = new AppSandbox(app.id, deps);
    this.#spareSandbox = new AppSandbox(app.id, deps);
    this.app = { ...app, manifest: parseAppManifest(app.signed), revision: undefined };
  }

  /** @throws Error with a user-facing message, as all methods do */
  async start(state: ObjectId | null): Promise<void> {
    return this.restore(state === null ? undefined : await this.deps.objects.readSnapshot(state));
  }

  async restore(saved: SavedApp | undefined): Promise<void> {
    if (saved?.revision)
      this.app = await applyRevision(this.deps.platform, this.app, saved.revision);
    for (const [caller, number, answers] of saved?.answered ?? [])
      this.lastResponses.set(caller, { number, answers });
    await this.#open(this.#sandbox, this.app);
    if (saved?.state) await this.#sandbox.runOne({ kind: 'restore', state: saved.state });
  }

  kill(): void {
    this.#sandbox.kill();
    this.#spareSandbox.kill();
  }

  /** Applies the calls and records each caller's responses. */
  async call(
    commands: readonly CallsCommand[],
    { careful = true, isNew = false },
  ): Promise<{ readonly answers: AppResponses; readonly used: ResourceUsage }[]> {
    const items = commands.flatMap(({ calls, at, chance, failed }) =>
      calls.calls.flatMap((call, place): AppItem[] =>
        failed.some((one) => one.call === place)
          ? []
          : [{ kind: 'call', call, caller: calls.identity, at, chance, place, isNew }],
      ),
    );
    const results = await this.#sandbox.run(items, careful);
    let next = 0;
    return commands.map(({ calls, failed }) => {
      const first = next;
      const answers = calls.calls.map((_, place): AppResponse => {
        const failure = failed.find((one) => one.call === place);
        if (failure !== undefined) return { ok: false, data: encodeValue(failure.message) };
        const { data, error } = results[next++]!;
        return error === undefined ? { ok: true, data } : { ok: false, data: encodeValue(error) };
      });
      this.lastResponses.delete(calls.caller);
      this.lastResponses.set(calls.caller, { number: calls.number, answers });
      evictOldest(this.lastResponses, callersMax);
      const sizes = {
        calls: answers.length,
        inputBytes: totalLength(calls.calls),
        outputBytes: totalLength(answers.map(({ data }) => data)),
      };
      return {
        answers,
        used: results
          .slice(first, next)
          .reduce<ResourceUsage>((sum, { used }) => addUsed(sum, used), sizes),
      };
    });
  }

  /**
   * Switches to a revised manifest, in a new sandbox if necessary. After a failure the instance is
   * unusable.
   */
  async revise({ revision, at, chance }: RevisionCommand): Promise<void> {
    const next = await applyRevision(this.deps.platform, this.app, revision);
    const isUpgrade = next.manifest.version !== this.app.manifest.version;
    if (isUpgrade || !hasSameSandboxSettings(this.app.manifest, next.manifest)) {
      const sandbox = this.#spareSandbox;
      await this.#open(sandbox, next);
      const state = await this.#state(
        isUpgrade ? { kind: 'retire', at, chance } : { kind: 'save' },
      );
      if (isUpgrade) await sandbox.runOne({ kind: 'inherit', state, at, chance });
      else if (state !== null) await sandbox.runOne({ kind: 'restore', state });
      this.#sandbox.kill();
      [this.#sandbox, this.#spareSandbox] = [sandbox, new AppSandbox(next.id, this.deps)];
    }
    this.app = next;
  }

  async save(): Promise<SavedApp> {
    const answered = [...this.lastResponses].map(
      ([caller, { number, answers }]) => [caller, number, answers] as const,
    );
    return { state: await this.#state({ kind: 'save' }), answered, revision: this.app.revision };
  }

  async variables(): Promise<Variables> {
    const parsed = parse(
      variablesSchema,
      decodePlain(await this.#sandbox.runOne({ kind: 'variables' })),
    );
    return parsed.success ? parsed.output : { kind: 'custom' };
  }

  async #state(item: AppItem): Promise<Uint8Array | null> {
    return this.lastResponses.size === 0 ? null : this.#sandbox.runOne(item);
  }

  async #open(sandbox: AppSandbox, app: RegisteredApp): Promise<void> {
    const { platform, objects, denialReason } = this.deps;
    const denied = denialReason(app);
    if (denied !== undefined) throw new Error(denied);
    const job = sandboxJobOf(app, await objects.code(app.manifest));
    await sandbox.open(platform.sandbox, job, (range) => objects.range(app.manifest, range));
    if (app.manifest.layers !== undefined) sandbox.setLayers(app.manifest.layers);
  }
}

const argsOf = ({ args }: AppManifest) => args ?? encodeValue(undefined);
export const hasSameSandboxSettings = (a: AppManifest, b: AppManifest) =>
  a.callMs === b.callMs &&
  a.memoryMiB === b.memoryMiB &&
  equalBytes(argsOf(a), argsOf(b)) &&
  JSON.stringify(a.layers ?? []) === JSON.stringify(b.layers ?? []);

const sandboxJobOf = ({ id, manifest }: RegisteredApp, code: Uint8Array): SandboxJob => ({
  runtime: manifest.runtime,
  code,
  ...(manifest.shared && {
    shared: manifest.shared.map(({ role, path, bytes }) => ({ role, path, bytes })),
  }),
  ...(modulePathsOf(manifest.layers).length > 0 && { modules: modulePathsOf(manifest.layers) }),
  args: argsOf(manifest),
  seed: id,
  epochMs: manifest.createdAt,
  ...(manifest.timeZone && { timeZone: manifest.timeZone }),
  ...(manifest.locale && { locale: manifest.locale }),
  itemMs: manifest.callMs,
  ...(manifest.memoryMiB && { memoryMiB: manifest.memoryMiB }),
  resultItemBytesMax: appStateBytesMax,
  app: true,
});
