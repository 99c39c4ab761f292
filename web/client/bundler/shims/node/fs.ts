// `node:fs`, for reading the job's shared files. The working folder is their root.
import { resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { sizes } from 'virtual:job-files';
import { noSuchFile, pathOf, preloaded, readShared } from '../files.ts';
import { defer } from './callbacks.ts';
import { OpenFile } from './open-file.ts';
import { ReadStream, type ReadStreamOptions } from './read-stream.ts';
import { readOnly, withRefusals } from './refusals.ts';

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

const fileError = (code: string, text: string, path: Path) =>
  Object.assign(new Error(`${code}: ${text}`), { code, path });

const notFound = (path: Path) =>
  filesIn(sharedPathOf(path)).length > 0
    ? fileError('EISDIR', 'illegal operation on a directory', path)
    : fileError('ENOENT', noSuchFile(sharedPathOf(path)), path);

function accessSync(path: Path): void {
  if (!existsSync(path)) throw notFound(path);
}

const missingStats = withRefusals('fs/Stats', {});

function statSync(path: Path, { throwIfNoEntry = true } = {}) {
  if (!throwIfNoEntry && !existsSync(path)) return undefined;
  accessSync(path);
  const size = sizes.get(sharedPathOf(path));
  return {
    __proto__: missingStats,
    size: size ?? 0,
    isFile: () => size !== undefined,
    isDirectory: () => size === undefined,
    isSymbolicLink: () => false,
  };
}

function readdirSync(path: Path, { withFileTypes = false, recursive = false } = {}) {
  accessSync(path);
  const folder = sharedPathOf(path);
  if (sizes.has(folder)) throw fileError('ENOTDIR', 'not a directory', path);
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

function bytesNow(path: Path): Uint8Array {
  const bytes = preloaded.get(sharedPathOf(path));
  if (bytes !== undefined) return bytes;
  if (!sizes.has(sharedPathOf(path))) throw notFound(path);
  throw new Error(
    `Jobs cannot read ${String(path)} synchronously. Use readFile() of node:fs/promises.`,
  );
}

async function bytesOf(path: Path): Promise<Uint8Array> {
  const bytes = preloaded.get(sharedPathOf(path)) ?? (await readShared(sharedPathOf(path)));
  if (bytes === undefined) throw notFound(path);
  return bytes;
}

const load = (file: OpenFile) => (file.loading ??= bytesOf(file.path));

function readFileSync(source: Path | number, options?: Options): Buffer | string {
  if (typeof source !== 'number') return contentOf(bytesNow(source), options);
  const file = OpenFile.of(source);
  return contentOf(file.readToEnd(bytesNow(file.path)), options);
}

async function readFile(source: Path | number, options?: Options): Promise<Buffer | string> {
  if (typeof source !== 'number') return contentOf(await bytesOf(source), options);
  const file = OpenFile.of(source);
  return contentOf(file.readToEnd(await load(file)), options);
}

function createReadStream(path: Path | null, options?: Options | object): ReadStream {
  const settings = typeof options === 'string' ? { encoding: options } : options;
  return new ReadStream(path, (settings ?? {}) as ReadStreamOptions, load);
}

function openSync(path: Path, flags?: string | number | null): number {
  if (!['r', 'rs', 'sr', 0].includes(flags ?? 'r'))
    throw new Error(`Jobs cannot open ${String(path)} for writing. ${readOnly}`);
  accessSync(path);
  return new OpenFile(path).fd;
}

function readSync(fd: number, ...args: unknown[]): number {
  const file = OpenFile.of(fd);
  return file.read(bytesNow(file.path), args).bytesRead;
}

async function read(fd: number, ...args: unknown[]) {
  const file = OpenFile.of(fd);
  return file.read(await load(file), args);
}

const fstatSync = (fd: number) => statSync(OpenFile.of(fd).path);
const closeSync = (fd: number) => OpenFile.of(fd).close();

async function openHandle(...args: Parameters<typeof openSync>) {
  const file = OpenFile.of(openSync(...args));
  const { fd } = file;
  const stream = (options?: object) => createReadStream(null, { ...options, fd });
  const close = async () => file.close();
  return {
    fd,
    read: (...rest: unknown[]) => read(fd, ...rest),
    readFile: (options?: Options) => readFile(fd, options),
    createReadStream: stream,
    readLines: (options?: object) => createInterface({ input: stream(options) }),
    stat: async () => fstatSync(fd),
    close,
    [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]: close,
  };
}

const reading = {
  readFile,
  access: async (path: Path) => accessSync(path),
  stat: async (path: Path) => statSync(path),
  lstat: async (path: Path) => statSync(path),
  readdir: async (...args: Parameters<typeof readdirSync>) => readdirSync(...args),
};

type Reply = (error: unknown, ...values: unknown[]) => void;

const replyWith = (reply: Reply, values: Promise<unknown[]>): void =>
  void values.then(
    (each) => defer(reply, null, ...each),
    (error: unknown) => defer(reply, error),
  );

const withCallbacks = Object.entries({
  ...reading,
  open: async (...args: Parameters<typeof openSync>) => openSync(...args),
  fstat: async (fd: number) => fstatSync(fd),
}).map(([name, run]) => [
  name,
  (...args: unknown[]) => {
    const reply = args.pop() as Reply;
    replyWith(
      reply,
      run(...(args as [never])).then((value) => [value]),
    );
  },
]);

function readWithCallback(fd: number, ...args: unknown[]): void {
  const reply = args.pop() as Reply;
  replyWith(
    reply,
    read(fd, ...args).then(({ bytesRead, buffer }) => [bytesRead, buffer]),
  );
}

function closeWithCallback(fd: number, reply: Reply = () => undefined): void {
  const close = async () => closeSync(fd);
  replyWith(
    reply,
    close().then(() => []),
  );
}

const constants = { F_OK: 0, X_OK: 1, W_OK: 2, R_OK: 4, O_RDONLY: 0, O_WRONLY: 1, O_RDWR: 2 };

export default {
  ...(Object.fromEntries(withCallbacks) as object),
  read: Object.assign(readWithCallback, { [Symbol.for('nodejs.util.promisify.custom')]: read }),
  close: closeWithCallback,
  existsSync,
  accessSync,
  statSync,
  lstatSync: statSync,
  readdirSync,
  readFileSync,
  createReadStream,
  openSync,
  readSync,
  fstatSync,
  closeSync,
  ...constants,
  constants,
  promises: withRefusals('fs/promises', { ...reading, open: openHandle, constants }),
};
