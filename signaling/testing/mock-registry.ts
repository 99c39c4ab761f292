// A registry on loopback that speaks the protocols of both npm and PyPI, and fails on request.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { strFromU8, strToU8, unzipSync, zipSync } from 'fflate';
import semver from 'semver';
import { unpackTarball } from '../../web/data/packages/unpack-tarball.ts';
import { tar } from '../http/tar.ts';

type Files = Readonly<Record<string, string | Uint8Array>>;

export interface MockNpmPackage {
  readonly name: string;
  readonly version: string;
  /** Further fields of its package.json, such as `dependencies`. */
  readonly manifest?: Readonly<Record<string, unknown>>;
  readonly files?: Files;
  /** Without a tag `latest`, the highest release has it. */
  readonly tags?: readonly string[];
  /** Replaces the tarball that is made from the fields above. */
  readonly bytes?: Uint8Array;
  /** Replaces fields of the version's entry in the metadata. */
  readonly entry?: Readonly<Record<string, unknown>>;
}

export interface MockWheel {
  readonly name: string;
  readonly version: string;
  /** Its `Requires-Dist` lines. */
  readonly requires?: readonly string[];
  readonly files?: Files;
  /** The default is that of a pure wheel. It may also name a source archive. */
  readonly filename?: string;
  readonly bytes?: Uint8Array;
  /** Replaces fields of the file's entry in the index, such as `yanked` or `requires-python`. */
  readonly entry?: Readonly<Record<string, unknown>>;
}

export interface MockPackages {
  readonly npm?: readonly MockNpmPackage[];
  readonly pypi?: readonly MockWheel[];
  /** A folder of real `.tgz` and `.whl` files. */
  readonly folder?: string;
}

/** A number is a status. An oversized response never ends, and a stalled one never begins. */
export type Fault =
  | number
  | 'wrong-hash'
  | 'oversized'
  | 'stalled'
  | ((response: ServerResponse, body: Uint8Array) => void);

export interface MockRegistry {
  readonly origin: string;
  /** The settings of a site that uses this registry, with an empty cache of its own. */
  readonly env: Readonly<Record<'REGISTRY_NPM' | 'REGISTRY_PYPI' | 'CACHE_DIRECTORY', string>>;
  readonly requests: readonly { readonly path: string; readonly headers: IncomingHttpHeaders }[];
  /** Replaces a package that has the same version or file name. */
  publish(packages: MockPackages): Promise<void>;
  /** Makes the requests for a package's files or metadata fail. `undefined` repairs them. */
  fail(name: string, fault: Fault | undefined, part?: 'file' | 'metadata'): void;
  close(): Promise<void>;
}

interface Published {
  readonly registry: 'npm' | 'pypi';
  readonly name: string;
  readonly version: string;
  readonly tags?: readonly string[] | undefined;
  readonly bytes: Uint8Array;
  readonly entry: object;
}

export async function startMockRegistry(
  packages: MockPackages = {},
  port = 0,
): Promise<MockRegistry> {
  /** The keys are the paths of the files. */
  const published = new Map<string, Published>();
  const faults = new Map<string, Fault | undefined>();
  const requests: MockRegistry['requests'][number][] = [];
  const server = createServer(({ url = '', headers }, response) => {
    const path = decodeURIComponent(url);
    requests.push({ path, headers });
    const file = published.get(path);
    if (file !== undefined) return answer(response, file.bytes, faults.get(`file ${file.name}`));
    const [, registry, name] = /^\/(npm|pypi)\/(.*?)\/?$/.exec(path) ?? [];
    const all = [...published.values()].filter(
      (one) => one.registry === registry && one.name === name,
    );
    if (all.length === 0) return void response.writeHead(404).end();
    const document = registry === 'npm' ? npmDocument(all) : pypiDocument(all);
    response.setHeader('Content-Type', 'application/json');
    answer(response, strToU8(JSON.stringify(document)), faults.get(`metadata ${name}`));
  }).listen(port, '127.0.0.1');
  await once(server, 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const cache = await mkdtemp(join(tmpdir(), 'lull-registry-'));

  async function publish({ npm = [], pypi = [], folder }: MockPackages): Promise<void> {
    if (folder !== undefined) await publish(await packagesIn(folder));
    for (const one of npm) {
      const bytes = one.bytes ?? (await tarballOf(one));
      const path = `/npm/${one.name}/-/${one.name.split('/').at(-1)}-${one.version}.tgz`;
      const integrity = `sha512-${createHash('sha512').update(bytes).digest('base64')}`;
      const entry = { dist: { tarball: origin + path, integrity }, ...one.entry };
      published.set(path, { ...one, registry: 'npm', bytes, entry });
    }
    for (const one of pypi) {
      const bytes = one.bytes ?? wheelOf(one);
      const filename = one.filename ?? `${stemOf(one)}-py3-none-any.whl`;
      const hashes = { sha256: createHash('sha256').update(bytes).digest('hex') };
      const url = `../../files/${filename}`;
      const entry = { filename, url, hashes, size: bytes.length, ...one.entry };
      const name = one.name.toLowerCase().replaceAll(/[-_.]+/g, '-');
      published.set(`/files/${filename}`, { ...one, registry: 'pypi', name, bytes, entry });
    }
  }

  await publish(packages);
  return {
    origin,
    env: { REGISTRY_NPM: `${origin}/npm`, REGISTRY_PYPI: `${origin}/pypi`, CACHE_DIRECTORY: cache },
    requests,
    publish,
    fail: (name, fault, part = 'file') => void faults.set(`${part} ${name}`, fault),
    async close() {
      server.close().closeAllConnections();
      await rm(cache, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}

function answer(response: ServerResponse, body: Uint8Array, fault: Fault | undefined): void {
  if (fault === undefined) response.end(body);
  else if (typeof fault === 'function') fault(response, body);
  else if (typeof fault === 'number') response.writeHead(fault).end();
  else if (fault === 'wrong-hash') response.end(body.toReversed());
  else if (fault === 'oversized') Readable.from(endlessSpaces()).pipe(response);
}

function* endlessSpaces(): Generator<Buffer> {
  for (const chunk = Buffer.alloc(2 ** 16, ' '); ;) yield chunk;
}

function npmDocument(all: readonly Published[]): object {
  const versions = all.map(({ version }) => version);
  const tags = all.flatMap(({ tags = [], version }) => tags.map((tag) => [tag, version]));
  const latest = semver.maxSatisfying(versions, '*') ?? versions.at(-1);
  return {
    name: all[0]!.name,
    'dist-tags': { latest, ...Object.fromEntries(tags) },
    versions: Object.fromEntries(all.map(({ version, entry }) => [version, entry])),
  };
}

const pypiDocument = (all: readonly Published[]): object => ({
  meta: { 'api-version': '1.1' },
  name: all[0]!.name,
  files: all.map(({ entry }) => entry),
});

const bytesOf = (content: string | Uint8Array): Uint8Array =>
  typeof content === 'string' ? strToU8(content) : content;

export async function tarballOf({
  name,
  version,
  manifest,
  files,
}: MockNpmPackage): Promise<Buffer> {
  const all = { 'package.json': JSON.stringify({ name, version, ...manifest }), ...files };
  const entries = Object.entries(all).map(([path, content]) => ({
    path: `package/${path}`,
    mode: 0o644,
    bytes: bytesOf(content),
  }));
  return gzipSync(await buffer(tar(Readable.from(entries))));
}

const stemOf = ({ name, version }: MockWheel) => `${name.replaceAll(/[-_.]+/g, '_')}-${version}`;

export function wheelOf(wheel: MockWheel): Uint8Array {
  const { name, version, requires = [], files } = wheel;
  const fields = [
    `Name: ${name}`,
    `Version: ${version}`,
    ...requires.map((one) => `Requires-Dist: ${one}`),
  ];
  const info = `${stemOf(wheel)}.dist-info`;
  const all = {
    [`${info}/METADATA`]: `Metadata-Version: 2.1\n${fields.join('\n')}\n`,
    [`${info}/WHEEL`]: 'Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n',
    [`${info}/RECORD`]: '',
    ...files,
  };
  const entries = Object.entries(all).map(([path, content]) => [path, bytesOf(content)] as const);
  return zipSync(Object.fromEntries(entries), { mtime: new Date(2020, 0, 1) });
}

async function packagesIn(folder: string): Promise<MockPackages> {
  const [npm, pypi]: [MockNpmPackage[], MockWheel[]] = [[], []];
  for (const filename of (await readdir(folder)).filter((one) => /\.(?:tgz|whl)$/.test(one))) {
    const bytes = new Uint8Array(await readFile(join(folder, filename)));
    if (filename.endsWith('.tgz')) {
      const manifest = unpackTarball(filename, bytes).get('package.json')!;
      const { name, version } = JSON.parse(strFromU8(manifest)) as MockNpmPackage;
      npm.push({ name, version, bytes });
    } else {
      const [name = '', version = ''] = filename.split('-');
      const files = unzipSync(bytes, {
        filter: (file) => /^[^/]+-info\/METADATA$/.test(file.name),
      });
      const python = /^Requires-Python: (.*)$/m.exec(strFromU8(Object.values(files)[0]!))?.[1];
      pypi.push({ name, version, filename, bytes, entry: { 'requires-python': python } });
    }
  }
  return { npm, pypi };
}
