// Reads a job's layer modules before its sandbox opens. Only the relay can create URLs to import
// from: the Worker cannot.
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import type { SandboxHost } from '../../platform/ports.ts';
import type { SandboxJob } from '../../protocol/sandbox/sandbox-types.ts';

export async function layerSources(
  { modules = [], shared = [] }: SandboxJob,
  host: SandboxHost,
): Promise<Outcome<Blob[]>> {
  const sources: Blob[] = [];
  for (const path of modules) {
    const file = shared.findIndex((one) => one.role === 'data' && one.path === path);
    const read =
      file < 0 ? undefined : await host.read?.({ file, from: 0, end: shared[file]!.bytes });
    if (!read?.ok) return failure('internal', `The layer module "${path}" could not be read.`);
    sources.push(new Blob(read.value as Uint8Array<ArrayBuffer>[]));
  }
  return success(sources);
}
