// Validates an app's options, stores its code and files, and builds its manifest. Throws LullError.
import { appSettings, hostOptions, restartOptions } from '../../api/app-spec.ts';
import { optionsError } from '../../api/option.ts';
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { localSettings } from '../../../data/values/local-settings.ts';
import { parseCommandLine } from '../../../data/values/wasi/command-line-parser.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { modulePathsOf } from '../../../protocol/jobs/syscall-layer-types.ts';
import {
  appArgsBytesMax,
  type AppExpiry,
  type AppManifest,
} from '../../../protocol/app-schemas.ts';
import { linkedAppCode } from './serialize-app-code.ts';
import type {
  AppSettings,
  AppSource,
  HostOptions,
  RestartOptions,
  UpgradeOptions,
} from '../../api/app-types.ts';
import { checkedExpiry, checkOptions } from '../argument-checks.ts';
import { badInput, cannotSend } from '../errors.ts';
import { listSharedFiles, isObjectRef } from '../inputs/list-shared-files.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import {
  fetchObjectBytes,
  objectIdOf,
  fetchObjectManifest,
  putObject,
  type PutSource,
} from '../storage/put-get-objects.ts';
import { checkPrograms } from '../runtimes/program-check.ts';
import { looseObjects } from '../inputs/pack-shared-files.ts';
import { adoptObject } from '../storage/adopt-object.ts';
import type { StagedUploads } from '../storage/staged-uploads.ts';
import { storeSharedFiles } from '../inputs/store-shared-files.ts';
import { resolveAppLayers, withResolvedLayers } from '../spec/resolve-layers.ts';
import { checkValue } from '../spec/validate-spec.ts';
import {
  withStoppablePrograms,
  type ProgramRewriter,
} from '../runtimes/make-programs-stoppable.ts';
import type { ObjectRef } from '../../api/types.ts';
import type { Preflight } from '../functions/preflight.ts';
import { refuseUnknown } from '../option-names.ts';

const defaults = { replicas: 3, callMs: 10_000, access: 'invited' } as const;

export async function createAppManifest(
  host: KernelHost,
  preflight: Preflight,
  code: AppSource,
  options: HostOptions,
  uploads: StagedUploads,
): Promise<AppManifest> {
  const settings = checkedAppSettings(options, [...Object.keys(hostOptions), 'onStatus']);
  const { timeZone, locale } = localSettings(options);
  checkValue('timeZone', hostOptions.timeZone, timeZone);
  checkValue('locale', hostOptions.locale, locale);
  const runtime = options.programs === undefined ? 'js' : 'wasi';
  const name =
    settings.name ??
    (
      (typeof code === 'function' ? code.name : Object.keys(options.programs ?? {})[0]) || 'app'
    ).slice(0, 200);
  const createdAt = host.clock.wall();
  const expiry: AppExpiry = {
    expires: checkedExpiry(options, createdAt),
    ...(options.expiresAt === undefined && { softExpiry: true }),
  };
  await host.started;
  const resolved = await withResolvedLayers(host.bus(), options);
  const image = await storeAppVersion(
    host,
    preflight,
    { name, runtime, ...expiry },
    code,
    resolved,
    uploads,
  );
  const { network, identity: owner } = host.bus().self;
  return {
    v: 2,
    network,
    owner,
    nonce: hexOf(host.random.bytes(16)),
    createdAt,
    ...expiry,
    runtime,
    timeZone,
    locale,
    ...defaults,
    ...settings,
    name,
    ...image,
    ...(await appLayers(host, { runtime, ...image }, resolved)),
  };
}

/** The manifest's `layers`, if the settings have any. `app` has the files that they may use. */
export async function appLayers(
  host: KernelHost,
  app: Pick<AppManifest, 'runtime' | 'shared'>,
  { layers }: AppSettings,
): Promise<Pick<AppManifest, 'layers'>> {
  return layers === undefined ? {} : { layers: await resolveAppLayers(host.bus(), app, layers) };
}

/** Validates the options of `app.restart()`. */
export function checkedRestartOptions(options: RestartOptions = {}): RestartOptions {
  checkOptions(options);
  const error = optionsError(restartOptions, options);
  if (error !== undefined) throw badInput(error);
  if (options.fromSnapshot === true && options.history !== undefined)
    throw badInput('A restart takes "fromSnapshot" or "history", not both.');
  return options;
}

/**
 * `others` are the options that the caller takes besides the settings. Layers are validated here,
 * and resolved by `appLayers`.
 */
export function checkedAppSettings(
  raw: AppSettings = {},
  others: readonly string[] = [],
): Partial<Pick<AppManifest, Exclude<keyof AppSettings, 'layers'>>> {
  checkOptions(raw);
  refuseUnknown(raw, [...new Set([...Object.keys(appSettings), ...others])]);
  for (const [setting, option] of Object.entries(appSettings)) {
    const value: unknown = Reflect.get(raw, setting);
    if (value !== undefined) checkValue(setting, option, value);
  }
  const { name = '', replicas, callMs, memoryMiB, args, access } = raw;
  return {
    ...(name.trim() !== '' && { name: name.trim().slice(0, 200) }),
    ...(replicas !== undefined && { replicas }),
    ...(callMs !== undefined && { callMs }),
    ...(memoryMiB !== undefined && { memoryMiB }),
    ...(args !== undefined && { args: encodedArgs(args) }),
    ...(access !== undefined && { access }),
  };
}

function encodedArgs(args: unknown): Uint8Array {
  try {
    const encoded = encodeValue(args);
    if (encoded.length <= appArgsBytesMax) return encoded;
  } catch (error) {
    throw cannotSend('The arguments', error);
  }
  throw badInput(
    `"args" must be at most ${appArgsBytesMax / 1024} KiB. Pass larger data as a shared file.`,
  );
}

/**
 * Stores a version's code, programs and files. Programs or files that the options omit are carried
 * over from `app`, as are its layer modules. Large data files are still in `uploads` when this resolves.
 */
export async function storeAppVersion(
  host: KernelHost,
  preflight: Preflight,
  app: AppExpiry & Pick<AppManifest, 'name' | 'runtime' | 'shared' | 'layers'>,
  code: AppSource,
  { programs, shared, onStatus = () => undefined }: UpgradeOptions,
  uploads: StagedUploads,
): Promise<Pick<AppManifest, 'code' | 'codeHash' | 'shared'>> {
  const isCompiled = app.runtime === 'wasi';
  const modules = modulePathsOf(app.layers).filter((path) => shared?.[path] === undefined);
  const retained = (app.shared ?? []).filter(({ role, path }) =>
    role === 'data' ? shared === undefined || modules.includes(path) : programs === undefined,
  );
  const sharedFiles = listSharedFiles({ programs: programs ?? {}, shared: shared ?? {} });
  const retainedPrograms = retained
    .filter(({ role }) => role !== 'data')
    .map(({ path, object }) => [path, { object } as ObjectRef] as const);
  if (isCompiled) await checkCommand(code, programs ?? Object.fromEntries(retainedPrograms));
  else if (programs !== undefined)
    throw badInput(
      'A JavaScript app cannot be upgraded to a compiled program. Host the program as a new app.',
    );
  const source = await linkedAppCode(preflight, code);

  const { signal } = new AbortController();
  const read = (ref: ObjectRef) => fetchObjectBytes(host.bus(), objectIdOf(ref));
  // A job can do without the stoppable form. An app cannot: only that form can wait for the next
  // call.
  const rewrite: ProgramRewriter = async (...args) => {
    const rewritten = await host.rewrite?.(...args);
    if (rewritten?.ok) return rewritten;
    throw badInput(
      `The program ${rewritten?.error ?? 'cannot be prepared here.'} It cannot run as an app.`,
    );
  };
  const prepared = await withStoppablePrograms(
    sharedFiles,
    { checkpoints: true },
    { rewrite, read, onStatus, signal },
  );

  const sharedObjects = looseObjects(prepared);

  const bus = host.bus();
  const expiresAt = new Date(app.expires);
  const [extension, type] = isCompiled ? ['txt', 'text/plain'] : ['mjs', 'text/javascript'];
  const name = `${app.name.slice(0, 190)}.${extension}`;
  const put: PutSource = (from, settings) =>
    uploads.put(from, { ...settings, softExpiry: app.softExpiry });
  const storage = { bus, expires: app.expires, signal, put };
  const { object } = await (isObjectRef(source)
    ? adoptObject(storage, source)
    : putObject(bus, source, host.clock.wall(), { name, type, expiresAt }, put));
  const { segments } = await fetchObjectManifest(bus, object);
  const storedPrograms = await storeSharedFiles(
    storage,
    sharedObjects.filter(({ role }) => role !== 'data'),
  );
  // A keeper needs all of the code and the programs to start, but data only as it is read.
  await uploads.finish();
  const data = await storeSharedFiles(
    storage,
    sharedObjects.filter(({ role }) => role === 'data'),
  );
  return {
    code: object,
    codeHash: segments[0]!.hash,
    shared: [...retained, ...storedPrograms, ...data],
  };
}

async function checkCommand(
  code: AppSource,
  programs: NonNullable<UpgradeOptions['programs']>,
): Promise<void> {
  if (typeof code !== 'string')
    throw badInput(
      'The code of a compiled app must be a command line, such as "sqlite3 notes.db".',
    );
  await checkPrograms({ code, programs });
  const { takesItem, from, to } = parseCommandLine(code);
  if (takesItem || from || to)
    throw badInput(
      'An app reads calls from stdin and responds on stdout, so its command line cannot use {}, < or >.',
    );
}
