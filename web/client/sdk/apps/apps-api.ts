// Implements the apps part of the public API: hosting, calling and managing apps.
import { bytesOfHex, hexOf } from '../../../lib/bytes/bytes.ts';
import { identityId, isHex64, isPeerId, type IdentityId, type PeerId } from '../../../lib/ids.ts';
import { encodeWithFiles } from '../../../lib/encoding/value-codec.ts';
import { decodeValue } from '../../../data/values/decode-value.ts';
import { callTimeoutMsMax } from '../../../protocol/limits.ts';
import type { Signer } from '../../../platform/ports.ts';
import {
  callBytesMax,
  callerNameCharsMax,
  passStatement,
  type Pass,
} from '../../../protocol/app-schemas.ts';
import { appsContract, type AppChange, type AppView } from '../../../protocol/contracts/apps.ts';
import type { Bus } from '../../../platform/service.ts';
import {
  appLayers,
  createAppManifest,
  checkedRestartOptions,
  checkedAppSettings,
  storeAppVersion,
} from './create-app-manifest.ts';
import { pipelineCalls } from './pipeline-calls.ts';
import { StagedUploads } from '../storage/staged-uploads.ts';
import type { App, AppInfo, Apps, AppSource, HostOptions } from '../../api/app-types.ts';
import { badInput, cannotSend, LullError, valueOf } from '../errors.ts';
import { appFindings } from '../status/anomaly-findings.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import { usageContract } from '../../../protocol/contracts/usage.ts';
import type { Preflight } from '../functions/preflight.ts';
import { checkAppTarget } from './check-app-target.ts';
import { upgradeOptions } from '../../api/app-spec.ts';
import { decodeArgs } from '../lib/decode-args.ts';
import { snapshot } from '../lib/snapshot.ts';
import type { Operation, ReplyOf, RequestOf } from '../../../protocol/contract.ts';

/** Longer than the service's own timeout, whose error names the cause. */
const longTimeout = { timeoutMs: callTimeoutMsMax };
/** Distinguishes a credential, which is secret, from ids of the same length. */
const credentialPrefix = 'lullkey_';
const notChanged = 'The app could not be changed';

export function createApps(host: KernelHost, preflight: Preflight): Apps {
  let infoById = new Map<string, AppInfo>();
  const listeners = new Set<(apps: AppInfo[]) => void>();
  /** The uploads of the apps that this page has hosted, by app. */
  const uploads = new Map<string, Promise<void>>();
  const apps = () => [...infoById.values()].filter(({ ended }) => !ended);
  /**
   * Calls use the current kernel directly: `host.bus()` resends after a restart, which would run a
   * call twice.
   */
  let kernel: Bus;
  host.onKernel((bus) => {
    kernel = bus;
    bus.watch(appsContract, 'apps', (view) => {
      infoById = new Map(view.apps.map((app) => [app.id, infoOf(app)]));
      for (const listener of listeners) listener(apps());
    });
  });

  /** Preserves call order, because reading the files in a call takes time. */
  let lastPrepared: Promise<unknown> = host.started;
  const inCallOrder = <T>(prepare: () => Promise<T>): Promise<T> => {
    const prepared = lastPrepared.then(prepare);
    lastPrepared = prepared.catch(() => undefined);
    return prepared;
  };

  const appOf = (id: string, credential?: string): App => {
    const passFor = credential === undefined ? undefined : passSigner(host, id, credential);
    const call: App['call'] = async (value) => {
      const encoding = encodeWithFiles(value, callBytesMax).catch((error: unknown) => {
        throw cannotSend('The call', error);
      });
      encoding.catch(() => undefined);
      const [data, pass] = await inCallOrder(() =>
        Promise.all([encoding, passFor?.(host.bus().self.identity)]),
      );
      const request = { app: id, call: 0, ...(pass && { pass }) };
      const reply = await kernel.ask(appsContract.callApp, request, {
        buffers: [data],
        ...longTimeout,
      });
      const isRefused = !reply.ok && reply.fault.code === 'refused';
      const { body, buffers } = valueOf(
        reply,
        isRefused ? 'The call was refused' : 'The app did not respond',
      );
      const response = decodeValue(buffers[body.data]!);
      if (!body.ok) throw new LullError('refused', String(response));
      return response;
    };
    return {
      id,
      get info() {
        return infoById.get(id);
      },
      async find() {
        await host.started;
        const found = await host.bus().ask(appsContract.findManifest, { app: id }, longTimeout);
        const info = infoById.get(id);
        if (info === undefined)
          throw new LullError(
            'not-found',
            found.ok ? 'The app has just expired.' : found.fault.message,
          );
        return info;
      },
      call,
      stream: (calls) => pipelineCalls(call, calls),
      uploaded: async () => uploads.get(id),
      findings: () => host.started.then(() => appFindings(host.bus(), id)),
      ...ownerMethods(host, preflight, id),
    };
  };

  return {
    async host(code, given = {}) {
      const options = snapshot(given);
      const staged = new StagedUploads(host);
      const { app } = await staged.abandonOnError(async () => {
        const manifest = await createAppManifest(
          host,
          preflight,
          code as AppSource,
          options,
          staged,
        );
        return ask(host, appsContract.createApp, { manifest }, 'The app could not start');
      });
      const upload = finishUpload(
        staged,
        options.onStatus,
        () => infoById.get(app)?.ended === true,
      );
      uploads.set(app, upload);
      // A failure stays in the map, for `uploaded` to report.
      upload.then(
        () => uploads.delete(app),
        () => undefined,
      );
      return appOf(app) as App<never>;
    },
    app(id, options) {
      checkAppTarget(id, options);
      return appOf(id, options?.credential);
    },
    apps,
    async findApps() {
      await ask(host, appsContract.findOwnApps, {}, 'The apps could not be listed');
      return apps();
    },
    onApps(listener) {
      listener(apps());
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

/** Reports its progress, and gives up once the files are no longer needed. @throws LullError */
async function finishUpload(
  staged: StagedUploads,
  onStatus: HostOptions['onStatus'],
  hasEnded = () => false,
): Promise<void> {
  await staged.finish(undefined, async (sentBytes, totalBytes) => {
    if (hasEnded()) await staged.abandon();
    else if (sentBytes < totalBytes)
      onStatus?.(`Uploading the app’s files: ${Math.floor((100 * sentBytes) / totalBytes)} %.`);
  });
}

/** Calls the apps service once the kernel runs. `failed` prefixes the message of a fault. */
async function ask<O extends Operation>(
  host: KernelHost,
  operation: O,
  request: RequestOf<O>,
  failed: string,
): Promise<ReplyOf<O>> {
  await host.started;
  return valueOf(await host.bus().ask(operation, request, longTimeout), failed).body;
}

function ownerMethods(
  host: KernelHost,
  preflight: Preflight,
  app: string,
): Omit<App, 'id' | 'info' | 'find' | 'findings' | 'uploaded' | 'call' | 'stream'> {
  const revise = async (change: AppChange, failed = notChanged) =>
    (await ask(host, appsContract.reviseApp, { app, change }, failed)).manifest;
  const allow: App['allow'] = async (name, identity) => {
    if (!isHex64(identity)) throw badInput('An identity must be 64 hex digits.');
    await revise({ allow: { name: callerName(name), key: identityId(identity) } });
  };
  return {
    async upgrade(code, given = {}) {
      const options = snapshot(given);
      const failed = 'The app could not be upgraded';
      const settings = checkedAppSettings(options, [...Object.keys(upgradeOptions), 'onStatus']);
      const { manifest } = await ask(host, appsContract.findManifest, { app }, failed);
      const staged = new StagedUploads(host);
      const image = await staged.abandonOnError(async () => {
        const stored = await storeAppVersion(
          host,
          preflight,
          manifest,
          code as AppSource,
          options,
          staged,
        );
        // The old version keeps running until the new one no longer depends on this tab.
        await finishUpload(staged, options.onStatus);
        return stored;
      });
      const layers = await appLayers(host, { ...manifest, ...image }, options);
      const { version = 1 } = await revise({ ...settings, ...image, ...layers }, failed);
      return { version, from: manifest.runtime === 'wasi' ? 'files' : 'state' };
    },
    async configure(settings) {
      const change = checkedAppSettings(settings);
      if (settings?.layers === undefined) return void (await revise(change));
      const { manifest } = await ask(host, appsContract.findManifest, { app }, notChanged);
      return void (await revise({ ...change, ...(await appLayers(host, manifest, settings)) }));
    },
    async grant(name) {
      const seed = host.random.bytes(32);
      await allow(name, (await signerOf(host, seed)).identity);
      return credentialPrefix + hexOf(seed);
    },
    allow,
    revoke: async (name) => void (await revise({ revoke: callerName(name) })),
    async move(to) {
      if (to !== undefined && !isPeerId(to))
        throw badInput('The target of a move must be a peer id: lull.self.peer in that tab.');
      const request = { app, to: (to ?? null) as PeerId | null };
      return ask(host, appsContract.moveApp, request, 'The app could not be moved');
    },
    async copies() {
      return (
        await ask(host, appsContract.listReplicas, { app }, 'The replicas could not be compared')
      ).copies;
    },
    async end() {
      await host.started;
      // The app's counters end with it. Reading them records the final statement.
      await host.bus().ask(usageContract.listStatements, { of: app });
      await ask(host, appsContract.deleteApp, { app }, 'The app could not be ended');
    },
    async restart(options) {
      const request = { app, ...checkedRestartOptions(options) };
      await ask(host, appsContract.restartApp, request, 'The app could not be restarted');
    },
  };
}

/**
 * Returns a function that signs, and caches, the credential's pass for an identity.
 * @throws LullError 'bad-input'
 */
function passSigner(
  host: KernelHost,
  app: string,
  credential: string,
): (identity: IdentityId) => Promise<Pass> {
  const secret = String(credential).trim().slice(credentialPrefix.length);
  if (!isHex64(secret))
    throw badInput(`Invalid credential: expected "${credentialPrefix}" followed by 64 hex digits.`);
  const cache = new Map<IdentityId, Pass>();
  return async (identity) => {
    if (!cache.has(identity)) {
      const signer = await signerOf(host, bytesOfHex(secret));
      cache.set(identity, {
        key: signer.identity,
        signature: await signer.sign(passStatement(app, identity)),
      });
    }
    return cache.get(identity)!;
  };
}

function signerOf(host: KernelHost, seed: Uint8Array<ArrayBuffer>): Promise<Signer> {
  if (host.signerOf === undefined)
    throw new LullError(
      'refused',
      'This host cannot sign with an app credential. Call the app from a page or from Node.',
    );
  return host.signerOf(seed);
}

function callerName(name: unknown): string {
  if (typeof name === 'string' && name.trim() !== '' && name.length <= callerNameCharsMax)
    return name.trim();
  throw badInput(`A caller's name must be a string of 1 to ${callerNameCharsMax} characters.`);
}

const infoOf = ({ id, manifest, history, standing, here, problem, warning }: AppView): AppInfo => ({
  id,
  name: manifest.name,
  owner: manifest.owner,
  ended: history.members.length === 0,
  asleep: standing?.asleep === true,
  members:
    standing === null
      ? history.members
      : [standing.primary, ...standing.members.filter((peer) => peer !== standing.primary)],
  replicas: manifest.replicas,
  runtime: manifest.runtime === 'wasi' ? 'wasi' : 'js',
  version: manifest.version ?? 1,
  history: history.number,
  code: manifest.code,
  codeHash: manifest.codeHash,
  args: decodeArgs(manifest.args),
  callMs: manifest.callMs,
  memoryMiB: manifest.memoryMiB,
  ...(manifest.layers && { layers: manifest.layers }),
  createdAt: manifest.createdAt,
  expiresAt: manifest.softExpiry ? null : manifest.expires,
  access: manifest.access ?? 'anybody',
  callers: (manifest.callers ?? []).map(({ name }) => name),
  here,
  problem,
  warning,
});
