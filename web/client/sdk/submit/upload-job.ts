// Uploads a job's code, inputs and shared files, and builds the manifest that refers to them.
import { encodeWithFiles } from '../../../lib/encoding/value-codec.ts';
import { modulePathsOf } from '../../../protocol/jobs/syscall-layer-types.ts';
import { argsBytesMax, codeBytesMax } from '../../../protocol/limits.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { codeType } from '../../../protocol/objects/object-manifest.ts';
import { checkedExpiry } from '../argument-checks.ts';
import { checkingFields } from './checking-manifest-fields.ts';
import { badInput, cannotSend, LullError } from '../errors.ts';
import { listSharedFiles, type SharedFileInput } from '../inputs/list-shared-files.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import { isEarlierInput, isResultsInput } from '../../api/data.ts';
import { copyResults } from '../jobs/copy-results.ts';
import type { ChosenCheck } from './default-check.ts';
import { copyInput } from './copy-input.ts';
import type { JobHandle } from '../jobs/job-handle.ts';
import { uploadInputs } from '../inputs/upload-inputs.ts';
import type { ResolvedSpec } from '../spec/resolve-layers.ts';
import { adoptObject, type Adopter } from '../storage/adopt-object.ts';
import { fetchObjectManifest, putObject, type StoredObject } from '../storage/put-get-objects.ts';
import { preparationOf } from '../runtimes/preparation.ts';
import { packedObjects } from '../inputs/pack-shared-files.ts';
import { storeSharedFiles } from '../inputs/store-shared-files.ts';
import type { JobUploads } from './job-uploads.ts';
import { toManifest } from './to-manifest.ts';
import { runtimeOfFile } from '../../api/runtimes.ts';
import type { ObjectRef } from '../../api/types.ts';
import type { JobLifecycle } from '../jobs/job-lifecycle.ts';
import { packageProgress } from './package-progress.ts';
import type { ObjectId } from '../../../lib/ids.ts';

export interface JobUploadDeps {
  readonly host: KernelHost;
  readonly readObject: (ref: ObjectRef) => Promise<Uint8Array>;
  readonly findJob: (id: string) => Promise<JobHandle>;
}

interface UploadedJob {
  readonly manifest: JobManifest;
  readonly notes: readonly string[];
}

/** `preparedFiles` replace the files that the job's options list. @throws LullError */
export async function uploadJob(
  { host, readObject, findJob }: JobUploadDeps,
  resolved: ResolvedSpec & ChosenCheck,
  preparedFiles: readonly SharedFileInput[] | undefined,
  { put, hold, nonce }: JobUploads,
  lifecycle: Pick<JobLifecycle, 'report'>,
): Promise<UploadedJob> {
  const bus = () => host.bus();
  const spec = ((await preparationOf(resolved).complete?.(resolved, {
    request: host.fetch,
    read: readObject,
    ...packageProgress(host, lifecycle),
  })) ?? resolved) as ResolvedSpec;
  const now = host.clock.wall();
  const expires = checkedExpiry(spec, now);
  // The command line names a job after its file.
  const name = spec.name.trim();
  const stem = runtimeOfFile(name) === undefined ? name : name.replace(/\.\w+$/, '');
  const open = spec.open === true;
  const memoryMiB = spec.limits?.memoryMiB;
  // The uploads run concurrently. If one fails, the others are aborted.
  const storing = new AbortController();
  const signal =
    spec.signal === undefined ? storing.signal : AbortSignal.any([spec.signal, storing.signal]);
  const sharedObjects = packedObjects(
    preparedFiles ?? listSharedFiles(spec),
    modulePathsOf(spec.layers),
  );
  const storage = {
    bus: bus(),
    expires,
    signal,
    put,
    hold: (file: ObjectId) => hold(file, expires),
  };
  const inputUpload = { ...storage, codec: host.codec, memoryMiB, mayBeEmpty: open };
  const [code, reduce, { input, rerun, columns, notes = [] }, files] = await Promise.all([
    uploadCode(host, spec.code, `${stem}.mjs`, storage),
    spec.reduce === undefined || spec.reduce.trim() === ''
      ? null
      : uploadCode(host, spec.reduce, `${stem}.reduce.mjs`, storage),
    isEarlierInput(spec.inputs)
      ? copyInput(inputUpload, spec.inputs, findJob)
      : isResultsInput(spec.inputs)
        ? copyResults(inputUpload, spec.inputs, findJob, (message) =>
            lifecycle.report('earlierJob', message),
          )
        : uploadInputs(inputUpload, spec.inputs),
    storeSharedFiles(storage, sharedObjects),
  ]).catch((error: unknown) => {
    storing.abort();
    throw error;
  });
  if (columns !== undefined) preparationOf(spec).checkColumns?.(spec, columns);
  const { segments } = await fetchObjectManifest(bus(), code.object);
  const manifest = toManifest(spec, {
    network: bus().self.network,
    submitter: bus().self.identity,
    home: bus().self.group(),
    nonce,
    createdAt: now,
    expires,
    code: code.object,
    codeHash: segments[0]!.hash,
    reduce: reduce?.object ?? null,
    args: await encodedArgs(spec.args),
    input,
    ...(rerun && { rerun }),
    files,
    columns,
    checking: {
      ...(await checkingFields(bus(), spec)),
      ...(resolved.own && { own: resolved.own }),
    },
  });
  return { manifest, notes };
}

async function uploadCode(
  host: KernelHost,
  code: string | ObjectRef,
  name: string,
  storage: Adopter & { readonly signal: AbortSignal },
): Promise<Pick<StoredObject, 'object'>> {
  if (typeof code !== 'string') return adoptObject(storage, code);
  if (code.trim() === '')
    throw badInput('There is no code. Pass an ES module with a default export.');
  const bytes = new TextEncoder().encode(code);
  if (bytes.length > codeBytesMax)
    throw new LullError('too-large', `The code must be at most ${codeBytesMax / 2 ** 20} MiB.`);
  const { expires, signal, put } = storage;
  const options = { name, type: codeType, expiresAt: new Date(expires), signal };
  return putObject(host.bus(), bytes, host.clock.wall(), options, put);
}

async function encodedArgs(args: unknown): Promise<Uint8Array> {
  const bytes = await encodeWithFiles(args, argsBytesMax).catch((error: unknown) => {
    throw cannotSend('The arguments', error);
  });
  if (bytes.length > argsBytesMax)
    throw new LullError(
      'too-large',
      'The arguments must be at most 64 KiB. Pass larger data as a shared file.',
    );
  return bytes;
}
