// Gets the packages of npm and PyPI through the site, and checks each file's hash again.
import * as v from 'valibot';
import { ResumableDownload, StatusError, type RequestOptions } from '../http/resumable-download.ts';
import { algorithmOf, integrityFromHex, integrityOf } from './integrity.ts';
import { PackageError } from './package-error.ts';
import {
  isValidRoute,
  npmPackageSchema,
  pathOf,
  pythonProjectSchema,
  refusalSchema,
  registryHeader,
  type NpmPackage,
  type ProjectFile,
  type PythonProject,
  type Refusal,
  type Route,
} from './registry-protocol.ts';

export interface DownloadOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((doneBytes: number, totalBytes: number) => void) | undefined;
}

type Bytes = Uint8Array<ArrayBuffer>;
type Failure = Exclude<Refusal['code'], 'downloading'>;

const registryTitles = { npm: 'npm', pypi: 'PyPI' };
const ownFiles = { npm: 'open a bundle of it as a file', pypi: 'add its wheel as a file' };

/** Every method rejects with a `PackageError`, or with the reason of its signal. */
export class RegistryClient {
  /** @param request fetches a path of the site. A private site needs a member's request. */
  constructor(
    private readonly request: (path: string, options: RequestOptions) => Promise<Response>,
  ) {}

  npmPackage(name: string, options: DownloadOptions = {}): Promise<NpmPackage> {
    return this.#json({ registry: 'npm', name }, npmPackageSchema, options);
  }

  /** @param integrity comes from the metadata, or from a lock */
  npmTarball(
    name: string,
    version: string,
    integrity: string,
    options: DownloadOptions = {},
  ): Promise<Bytes> {
    return this.#file({ registry: 'npm', name, file: version }, integrity, options);
  }

  pythonProject(name: string, options: DownloadOptions = {}): Promise<PythonProject> {
    return this.#json(projectRoute(name), pythonProjectSchema, options);
  }

  wheel(
    project: string,
    { filename, hashes }: Pick<ProjectFile, 'filename' | 'hashes'>,
    options: DownloadOptions = {},
  ): Promise<Bytes> {
    const route = { ...projectRoute(project), file: filename };
    return this.#file(route, integrityFromHex('sha256', hashes.sha256), options);
  }

  async #json<T>(
    route: Route,
    schema: v.GenericSchema<unknown, T>,
    options: DownloadOptions,
  ): Promise<T> {
    const parsed = parseJson(schema, new TextDecoder().decode(await this.#get(route, options)));
    if (parsed !== undefined) return parsed;
    throw failure(route, 'unreachable', 'the site sent an answer that this page cannot read');
  }

  async #file(route: Route, integrity: string, options: DownloadOptions): Promise<Bytes> {
    const bytes = await this.#get(route, options);
    if ((await integrityOf(bytes, algorithmOf(integrity))) === integrity) return bytes;
    throw new PackageError(
      'changed',
      `${titleOf(route)} was refused, because it is not the file that was recorded for this version. Name another version, or ask the site's operator to check its registry.`,
    );
  }

  async #get(route: Route, { signal, onProgress }: DownloadOptions): Promise<Bytes> {
    if (!isValidRoute(route)) throw failure(route, 'bad-name', '');
    const download = new ResumableDownload((options) =>
      this.request(pathOf(route), {
        ...options,
        headers: { ...options.headers, [registryHeader]: '1' },
      }),
    );
    for (;;) {
      try {
        const blob = await download.blob(onProgress ?? (() => undefined), signal);
        return new Uint8Array(await blob.arrayBuffer());
      } catch (error) {
        signal?.throwIfAborted();
        const { code, problem } = refusalIn(error);
        if (code !== 'downloading') throw failure(route, code, problem);
      }
    }
  }
}

const projectRoute = (name: string): Route => ({
  registry: 'pypi',
  name: name.toLowerCase().replaceAll(/[-_.]+/g, '-'),
});

const titleOf = ({ registry, name, file }: Route): string =>
  file === undefined ? name : registry === 'npm' ? `${name}@${file}` : file;

function parseJson<T>(schema: v.GenericSchema<unknown, T>, text: string): T | undefined {
  const result = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), text);
  return result.success ? result.output : undefined;
}

/** A response without a refusal comes from a proxy, or from the site's general checks. */
function refusalIn(error: unknown): Refusal {
  if (!(error instanceof StatusError))
    return { code: 'unreachable', problem: 'the connection to the site failed' };
  const code =
    error.status === 403 ? 'forbidden' : error.status === 429 ? 'rate-limited' : 'unreachable';
  const problem = `the site answered with status ${error.status}`;
  return parseJson(refusalSchema, error.text) ?? { code, problem };
}

function failure(route: Route, code: Failure, problem: string): PackageError {
  const [title, registry] = [titleOf(route), registryTitles[route.registry]];
  const ownFile = ownFiles[route.registry];
  const cause = `${title} could not be downloaded, because ${problem}.`;
  const messages: Record<Failure, string> = {
    off: `This site does not pass on packages from ${registry}, so it cannot get ${title}. Ask its operator to turn that on, or ${ownFile}.`,
    forbidden: `${cause} Open the site by its own address or its invite link, or ${ownFile}.`,
    'rate-limited': `${cause} Try again later, or ${ownFile}.`,
    'bad-name': `"${title}" is not a valid name of a package on ${registry}. Check its spelling.`,
    'not-found':
      route.file === undefined
        ? `There is no package "${title}" on ${registry}. Check its spelling, or ${ownFile}.`
        : `${title} is no longer on ${registry}. Name another version, or ${ownFile}.`,
    'too-large': `${cause} Use a smaller package, or ${ownFile}.`,
    'wrong-hash': `${cause} Try again, or name another version.`,
    unreachable: `${cause} Try again later, or ${ownFile}.`,
    'bad-registry': `${cause} Ask the site's operator to check its registry, or ${ownFile}.`,
  };
  return new PackageError(code, messages[code]);
}
