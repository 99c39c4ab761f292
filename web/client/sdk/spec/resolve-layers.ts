// Resolves the layers that a submitter writes into those that donors run: sets are expanded from
// their database, a shared JSON file, and inline modules become shared files. Donors never see a
// set, so any release can run one that has no module.
import * as v from 'valibot';
import { explainLayers, layerSpecsSchema, type LayerSpec } from '../../api/layer-spec.ts';
import { modulePathsOf, type Layer } from '../../../protocol/jobs/syscall-layer-types.ts';
import {
  sharedFilesOf,
  type JobManifest,
  type SharedFile,
} from '../../../protocol/jobs/job-manifest.ts';
import type { AppManifest } from '../../../protocol/app-schemas.ts';
import { refusalOfLayers } from '../../../protocol/jobs/validate-layer-modules.ts';
import { layersMax, moduleBytesMax } from '../../../protocol/jobs/layers.ts';
import type { Bus } from '../../../platform/service.ts';
import { badInput } from '../errors.ts';
import { isObjectRef } from '../inputs/list-shared-files.ts';
import { blobOf, getObject, objectIdOf, fetchObjectManifest } from '../storage/put-get-objects.ts';
import type { JobSpec, ObjectRef, SharedData } from '../../api/types.ts';

type LayeredSpec = Pick<JobSpec, 'layers' | 'shared'>;
type Resolved<Spec> = Omit<Spec, 'layers'> & { readonly layers?: readonly Layer[] };
export type ResolvedSpec = Resolved<JobSpec>;
type Files = ReadonlyMap<string, SharedData>;

const databaseBytesMax = 4 * 1024 * 1024;
/** Also bounds the expansion of nested sets that contain no layers. */
const setsMax = 256;

/** @throws LullError 'bad-input' */
export async function withResolvedLayers<Spec extends LayeredSpec>(
  bus: Bus,
  { layers: specs, ...spec }: Spec,
): Promise<Resolved<Spec>> {
  if (specs === undefined) return spec;
  const files: Files = new Map(Object.entries(spec.shared ?? {}));
  const { layers, inline } = await resolve(bus, specs, files);
  const shared = new Map([...inline, ...files]);
  for (const path of modulePathsOf(layers))
    await textOf(bus, shared, path, 'layer module', moduleBytesMax);
  return { ...spec, layers, shared: Object.fromEntries(shared) };
}

/**
 * For a running job, whose layers can use only its existing files.
 * @throws LullError 'bad-input'
 */
export async function resolveLayersFor(
  bus: Bus,
  manifest: JobManifest,
  specs: readonly LayerSpec[],
): Promise<Layer[]> {
  const { layers } = await resolve(bus, specs, storedFiles(sharedFilesOf(manifest)));
  const refusal = refusalOfLayers(manifest, layers);
  if (refusal !== undefined) throw badInput(refusal);
  return layers;
}

/**
 * For an app, whose layers can use only its stored files.
 * @throws LullError 'bad-input'
 */
export async function resolveAppLayers(
  bus: Bus,
  { runtime, shared = [] }: Pick<AppManifest, 'runtime' | 'shared'>,
  specs: readonly LayerSpec[],
): Promise<Layer[]> {
  const files = storedFiles(shared);
  const { layers } = await resolve(bus, specs, files);
  if (layers.length > 0 && runtime !== 'wasi')
    throw badInput('"layers" applies only to an app of compiled programs.');
  const forItems = layers.find(({ kind }) => ['meter', 'record', 'replay'].includes(kind));
  if (forItems !== undefined)
    throw badInput(
      `An app cannot have a "${forItems.kind}" layer: its calls are always metered, recorded and replayed.`,
    );
  for (const path of modulePathsOf(layers))
    await textOf(bus, files, path, 'layer module', moduleBytesMax);
  return layers;
}

const storedFiles = (shared: readonly SharedFile[]): Files =>
  new Map(
    shared
      .filter(({ role }) => role === 'data')
      .map(({ path, object }) => [path, { object } as ObjectRef]),
  );

async function resolve(bus: Bus, specs: readonly LayerSpec[], files: Files) {
  const layers: Layer[] = [];
  const inline = new Map<string, string>();
  const databases = new Map<string, ReadonlyMap<string, unknown>>();
  let sets = 0;
  const expand = async (
    specs: readonly LayerSpec[],
    database: string | undefined,
    within: readonly string[],
  ): Promise<void> => {
    for (const spec of specs) {
      if (spec.kind === 'set') {
        const { name, from = database } = spec;
        if (from === undefined)
          throw badInput(`The set "${name}" needs "from": the shared file that defines it.`);
        const label = `The set "${name}" in "${from}"`;
        if (within.includes(label)) throw badInput(`${label} includes itself.`);
        if (++sets > setsMax) throw badInput(`Layers may include at most ${setsMax} sets.`);
        const definitions = databases.get(from) ?? (await databaseIn(bus, files, from));
        databases.set(from, definitions);
        if (!definitions.has(name))
          throw badInput(
            `"${from}" has no set "${name}". It has: ${[...definitions.keys()].slice(0, 20).join(', ')}.`,
          );
        const members = definitions.get(name);
        if (!v.is(layerSpecsSchema, members))
          throw badInput(
            `${label} is invalid. ${explainLayers(members) ?? `A set is a list of at most ${layersMax} layers.`}`,
          );
        await expand(members, from, [...within, label]);
      } else if ('code' in spec) {
        const { code, ...layer } = spec;
        const other = files.has(layer.path)
          ? await textOf(bus, files, layer.path, 'layer module', moduleBytesMax)
          : inline.get(layer.path);
        if (other !== undefined && other !== code)
          throw badInput(`The job already has a different file called "${layer.path}".`);
        inline.set(layer.path, code);
        layers.push(layer);
      } else layers.push(spec);
    }
  };
  await expand(specs, undefined, []);
  if (layers.length > layersMax)
    throw badInput(
      `A job may have at most ${layersMax} layers; with its sets expanded, this one has ${layers.length}.`,
    );
  return { layers, inline };
}

async function databaseIn(bus: Bus, files: Files, path: string): Promise<Map<string, unknown>> {
  const json = await textOf(bus, files, path, 'layer database', databaseBytesMax);
  const parsed = v.safeParse(
    v.pipe(
      v.string(),
      v.parseJson(),
      v.check((sets) => !Array.isArray(sets)),
      v.record(v.string(), v.unknown()),
    ),
    json,
  );
  if (!parsed.success)
    throw badInput(
      `The layer database "${path}" must be a JSON object, such as { "audit": [{ "kind": "meter" }] }.`,
    );
  return new Map(Object.entries(parsed.output));
}

async function textOf(
  bus: Bus,
  files: Files,
  path: string,
  what: string,
  bytesMax: number,
): Promise<string> {
  const data = files.get(path);
  if (data === undefined) throw badInput(`The ${what} "${path}" is not among the shared files.`);
  const { size } = isObjectRef(data)
    ? await fetchObjectManifest(bus, objectIdOf(data))
    : blobOf(data);
  if (size > bytesMax)
    throw badInput(`The ${what} "${path}" is larger than ${bytesMax / 2 ** 20} MiB.`);
  return (isObjectRef(data) ? await getObject(bus, data) : blobOf(data)).text();
}
