// Validates a job's layer modules: the shared files that its manifest lists as layers. Settings may
// rearrange them, but not add any: a tab too old to run modules refuses such a manifest, whereas
// after refusing a setting it would continue without the layer.
import { modulePathsOf, type Layer } from './syscall-layer-types.ts';
import { sharedFilesOf, type JobManifest } from './job-manifest.ts';
import { moduleBytesMax } from './layers.ts';

export const preloadedModulesOf = (manifest: JobManifest): string[] =>
  modulePathsOf(manifest.layers);

/** Why the job cannot run with these layers; undefined if it can. */
export function refusalOfLayers(
  manifest: JobManifest,
  layers: readonly Layer[] | undefined,
): string | undefined {
  for (const path of modulePathsOf(layers)) {
    if (!preloadedModulesOf(manifest).includes(path))
      return `The layer module "${path}" was not among the job's layers when it was submitted.`;
    const file = sharedFilesOf(manifest).find((one) => one.role === 'data' && one.path === path);
    if (file === undefined)
      return `The layer module "${path}" is not among the job's shared files.`;
    if (file.bytes > moduleBytesMax)
      return `The layer module "${path}" is larger than ${moduleBytesMax / 2 ** 20} MiB.`;
  }
  return undefined;
}
