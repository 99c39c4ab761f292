// `node:fs`, for reading the job's shared files. The working folder is their root.
import { resolve } from 'node:path';
import { Readable } from 'node:stream';
import { sizes } from 'virtual:job-files';
import { noSuchFile, pathOf, preloaded, readShared } from '../files.ts';
import { unavailable } from './unavailable.ts';

type Path = string | URL;
type Options = BufferEncoding | { readonly encoding?: BufferEncoding | null } | null;

const sharedPathOf = (path: Path) => (path instanceof URL ? pathOf(path) : resolve(path).slice(1));
const encodingOf = (options?: Options) =>
  (typeof options === 'string' ? options : options?.encoding) ?? undefined;

/** The paths of the files below a folder, relative to it. */
function filesIn(folder: string): string[] {
  const prefix = folder === '' ? '' : `${folder}/`;
  return [...sizes.keys()]
    .filter((path) => path.startsWith(prefix) && !path.startsWith('.lull/'))
    .map((path) => path.slice(prefix.length));
}

function existsSync(path: Path): boolean {
  const shared = sharedPathOf(path);
  return sizes.has(shared) || filesIn(shared).length > 0;
}

const notFound = (path: Path) =>
  Object.assign(new Error(`ENOENT: ${noSuchFile(sharedPathOf(path))}`), { code: 'ENOENT', path });

function accessSync(path: Path): void {
  if (!existsSync(path)) throw notFound(path);
}

function statSync(path: Path, { throwIfNoEntry = true } = {}) {
  if (!throwIfNoEntry && !existsSync(path)) return undefined;
  accessSync(path);
  const size = sizes.get(sharedPathOf(path));
  return {
    size: size ?? 0,
    isFile: () => size !== undefined,
    isDirectory: () => size === undefined,
    isSymbolicLink: () => false,
  };
}

function readdirSync(path: Path, { withFileTypes = false, recursive = false } = {}) {
  accessSync(path);
  const folder = sharedPathOf(path);
  const entries = filesIn(folder).flatMap((file) =>
    file
      .split('/', recursive ? undefined : 1)
      .map((_, depth, parts) => parts.slice(0, depth + 1).join('/')),
  );
  const names = [...new Set(entries)].toSorted();
  if (!withFileTypes) return names;
  return names.map((entry) => {
    const parts = entry.split('/');
    const name = parts.pop();
    const parentPath = [path instanceof URL ? `/${folder}` : path, ...parts].join('/');
    return { name, parentPath, ...statSync(`${folder}/${entry}`) };
  });
}

function contentOf(bytes: Uint8Array, options?: Options): Buffer | string {
  const [buffer, encoding] = [Buffer.from(bytes), encodingOf(options)];
  return encoding === undefined ? buffer : buffer.toString(encoding);
}

function readFileSync(path: Path, options?: Options): Buffer | string {
  const bytes = preloaded.get(sharedPathOf(path));
  if (bytes !== undefined) return contentOf(bytes, options);
  if (!sizes.has(sharedPathOf(path))) throw notFound(path);
  throw new Error(
    `Jobs cannot read ${String(path)} synchronously. Use readFile() of node:fs/promises.`,
  );
}

async function readFile(path: Path, options?: Options): Promise<Buffer | string> {
  const bytes = preloaded.get(sharedPathOf(path)) ?? (await readShared(sharedPathOf(path)));
  if (bytes === undefined) throw notFound(path);
  return contentOf(bytes, options);
}

function createReadStream(path: Path, options?: Options): Readable {
  const { start = 0, end = Infinity, highWaterMark = 65_536 } = Object(options ?? {});
  async function* chunks() {
    const bytes = ((await readFile(path)) as Buffer).subarray(start, end + 1);
    for (let at = 0; at < bytes.length; at += highWaterMark)
      yield bytes.subarray(at, at + highWaterMark);
  }
  return Readable.from(chunks(), { objectMode: false, encoding: encodingOf(options) });
}

const reading = {
  readFile,
  access: async (path: Path) => accessSync(path),
  stat: async (path: Path) => statSync(path),
  lstat: async (path: Path) => statSync(path),
  readdir: async (...args: Parameters<typeof readdirSync>) => readdirSync(...args),
};

const withCallbacks = Object.entries(reading).map(([name, read]) => [
  name,
  (...args: unknown[]) => {
    const reply = args.pop() as (error: unknown, value?: unknown) => void;
    read(...(args as [Path])).then((value) => reply(null, value), reply);
  },
]);

const others = 'writeFile appendFile mkdir mkdtemp rm unlink rename copyFile open';
const remedy = 'They can only read whole shared files. Return data as the result instead.';

export default {
  ...(Object.fromEntries(withCallbacks) as object),
  existsSync,
  accessSync,
  statSync,
  lstatSync: statSync,
  readdirSync,
  readFileSync,
  createReadStream,
  constants: { F_OK: 0, R_OK: 4 },
  promises: { ...reading, ...unavailable('fs', others, remedy) },
  ...unavailable(
    'fs',
    `${others} ${others.replaceAll(/\w+/g, '$&Sync')} createWriteStream`,
    remedy,
  ),
};
