// Checks the source against the conventions in docs/internals/architecture.md and
// docs/internals/contributing.md.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { nodeModules } from '../client/bundler/polyfills.ts';
import { wireVersion } from '../protocol/limits.ts';
import * as directoryProtocol from '../protocol/signaling/directory.ts';
import { abuseContract, listsTopic } from '../protocol/contracts/abuse.ts';
import { blocksContract } from '../protocol/contracts/blocks.ts';
import { clockContract } from '../protocol/contracts/clock.ts';
import { kernelContract } from '../protocol/contracts/kernel.ts';
import { storageContract } from '../protocol/contracts/storage.ts';
import { executorContract } from '../protocol/contracts/executor.ts';
import { groupsContract } from '../protocol/contracts/groups.ts';
import { shardsContract } from '../protocol/contracts/shards.ts';
import { ledgerContract } from '../protocol/contracts/ledger.ts';
import { membershipContract } from '../protocol/contracts/membership.ts';
import { appsContract } from '../protocol/contracts/apps.ts';
import { namesContract, namesTopic } from '../protocol/contracts/names.ts';
import { networkContract } from '../protocol/contracts/network.ts';
import { queueContract } from '../protocol/contracts/queue.ts';
import { resourcesContract } from '../protocol/contracts/resources.ts';
import { schedulerContract } from '../protocol/contracts/scheduler.ts';
import { trackerContract } from '../protocol/contracts/tracker.ts';
import {
  statementRecordSchema,
  statementsTopic,
  usageContract,
} from '../protocol/contracts/usage.ts';
import type { Contract } from '../protocol/contract.ts';
import * as retentionRecord from '../protocol/objects/retention-record.ts';
import * as denyList from '../protocol/operator/deny-list.ts';
import * as event from '../protocol/jobs/ledger-event.ts';
import * as frame from '../protocol/transport/frame.ts';
import * as hello from '../protocol/transport/hello.ts';
import * as manifest from '../protocol/jobs/job-manifest.ts';
import * as object from '../protocol/objects/object-manifest.ts';
import * as record from '../protocol/jobs/queue-record.ts';
import { serviceCatalogue, serviceDependencies } from '../kernel/service-catalogue.ts';
import * as trackerProtocol from '../protocol/signaling/tracker.ts';

const root = path.resolve(import.meta.dirname, '../..');

const skipped = new Set(['node_modules', 'dist', '.git', 'test-results', 'playwright-report']);
function filesUnder(folder: string): string[] {
  return readdirSync(path.join(root, folder)).flatMap((name) => {
    if (skipped.has(name)) return [];
    const file = path.posix.join(folder, name);
    return statSync(path.join(root, file)).isDirectory() ? filesUnder(file) : [file];
  });
}
const read = (file: string) => readFileSync(path.join(root, file), 'utf8');

const everything = filesUnder('.');
const code = everything.filter((file) =>
  /^(web|worker|signaling|e2e)\/.*\.(ts|tsx|mjs)$/.test(file),
);
const isTest = (file: string) => /\.(test|spec)\.tsx?$|\/testing\//.test(file);
/** Comments may mention what the code must not use. */
const withoutComments = (text: string) =>
  text.replaceAll(/(?<=^|[\s({])\/\*[\s\S]*?\*\/|(?<=^|\s)\/\/.*$/gm, '');

interface Import {
  readonly from: string;
  /** The imported file, or the package's name. */
  readonly to: string;
  readonly typeOnly: boolean;
}

function importsOf(file: string): Import[] {
  const text = withoutComments(read(file));
  const statements = text.matchAll(
    /^\s*(?:import|export)\s+(type\s)?(?:[^;'"]*?\sfrom\s+)?'([^']+)'/gm,
  );
  const dynamic = text.matchAll(/(\btypeof )?\b(?:import|createRequire\([\w.]+\))\('([^']+)'\)/g);
  return [...statements, ...dynamic].map(([, type, target = '']) => ({
    from: file,
    to: target.startsWith('.') ? path.posix.join(path.posix.dirname(file), target) : target,
    typeOnly: type !== undefined,
  }));
}

const common = ['web/lib', 'web/protocol', 'web/platform', 'web/data'];
const adapted = [...common, 'web/kernel', 'web/adapters', 'worker', 'signaling'];
/** What each folder may import. The others, such as `web/startup` and `e2e`, may import any. */
const mayImport: Readonly<Record<string, readonly string[]>> = {
  'web/lib': [],
  'web/protocol': ['web/lib'],
  'web/platform': ['web/lib', 'web/protocol'],
  'web/kernel': ['web/lib', 'web/protocol', 'web/platform'],
  'web/data': common,
  worker: common,
  signaling: common,
  'web/adapters': [...common, 'web/kernel', 'worker'],
  'web/client': adapted,
  'web/dashboard': [...common, 'web/adapters', 'web/client'],
  'web/terminal': [...common, 'worker', 'signaling', 'web/client', 'web/python'],
};
const topFolderOf = (file: string) => /^(?:web\/)?[^/]+/.exec(file)![0];

/** These folders have no DOM types, clock or randomness, so that the simulator can run them. */
const portableFolders = ['web/lib', 'web/protocol', 'web/platform', 'web/kernel'];
const portable = code.filter(
  (file) => portableFolders.includes(topFolderOf(file)) && !isTest(file),
);

test('imports point one way', () => {
  const wrong = code
    .filter((file) => !isTest(file) && !file.startsWith('e2e/'))
    .flatMap(importsOf)
    .filter(({ from, to }) => {
      if (!/^(web|worker|signaling|e2e)\//.test(to)) return false;
      if (isTest(to) || to.startsWith('e2e/')) return true;
      const [here, there] = [topFolderOf(from), topFolderOf(to)];
      return here !== there && mayImport[here]?.includes(there) === false;
    });
  expect(wrong).toEqual([]);
});

test('a wildcard in a comment or a path hides no import from these checks', () => {
  const text = "// a/*.ts\nglob('b/*');\nimport 'c';\n/** d */";
  expect(withoutComments(text)).toBe("\nglob('b/*');\nimport 'c';\n");
});

test('imports form no cycle, not even those of types', () => {
  const unvisited = new Set(code);
  const cycles: string[][] = [];
  const visit = (file: string, importers: readonly string[]) => {
    if (importers.includes(file)) cycles.push(importers.slice(importers.indexOf(file)));
    if (!unvisited.delete(file)) return;
    for (const { to } of importsOf(file)) visit(to, [...importers, file]);
  };
  for (const file of code) visit(file, []);
  expect(cycles).toEqual([]);
});

test('no two folders import each other', () => {
  // The folders of `web` count as siblings of `worker` and `signaling`.
  const foldersOf = (file: string) =>
    file
      .replace(/^web\//, '')
      .split('/')
      .slice(0, -1);
  const edges = code
    .filter((file) => !isTest(file))
    .flatMap(importsOf)
    .flatMap(({ from, to }) => {
      if (!/^(web|worker|signaling|e2e)\//.test(to)) return [];
      const [here, there] = [foldersOf(from), foldersOf(to)];
      const depth = here.findIndex((name, i) => name !== there[i]);
      if (depth === -1 || depth === there.length) return [];
      const [a, b] = [here, there].map((folders) => folders.slice(0, depth + 1).join('/'));
      return [{ edge: `${a} -> ${b}`, reverse: `${b} -> ${a}`, from, to }];
    });
  const all = new Set(edges.map(({ edge }) => edge));
  const wrong = edges.filter(({ reverse }) => all.has(reverse));
  expect(wrong.map(({ from, to }) => `${from} -> ${to}`)).toEqual([]);
});

test("no service imports another service's folder", () => {
  const folderOf = (file: string) => /^web\/kernel\/services\/([^/]+)\//.exec(file)?.[1];
  const wrong = code
    .filter((file) => folderOf(file) !== undefined)
    .flatMap(importsOf)
    .filter(({ from, to }) => folderOf(to) !== undefined && folderOf(to) !== folderOf(from));
  expect(wrong).toEqual([]);
});

test('each service declares exactly the services that it uses', () => {
  const usedBy = (service: string) => {
    const files = new Set(
      code.filter((file) => file.startsWith(`web/kernel/services/${service}/`) && !isTest(file)),
    );
    // Shared helpers call services on its behalf. The set grows while it is iterated.
    for (const file of files)
      for (const { to, typeOnly } of importsOf(file))
        if (!typeOnly && /^web\/(kernel|platform)\//.test(to)) files.add(to);
    const names = [...files].flatMap((file) =>
      [...withoutComments(read(file)).matchAll(/\b([a-z]+)Contract\b/g)].map(([, name]) => name!),
    );
    return [...new Set(names)]
      .filter((name) => name !== service && serviceCatalogue.has(name))
      .toSorted();
  };
  expect(
    Object.fromEntries([...serviceCatalogue.keys()].map((service) => [service, usedBy(service)])),
  ).toEqual(serviceDependencies);
});

test('services have no cycle: each needs only those declared before it', () => {
  const order = Object.keys(serviceDependencies);
  const backward = order.flatMap((service, i) =>
    serviceDependencies[service]!.filter((need) => order.indexOf(need) >= i),
  );
  expect(backward).toEqual([]);
});

test('the architecture page draws the dependencies of the services, without those that follow from others', () => {
  const reaches = (from: string, to: string): boolean =>
    serviceDependencies[from]!.some((need) => need === to || reaches(need, to));
  const edges = Object.entries(serviceDependencies).flatMap(([service, needs]) =>
    needs
      .filter((need) => !needs.some((other) => reaches(other, need)))
      .map((need) => `${service} --> ${need}`),
  );
  expect(
    read('docs/internals/architecture.md')
      .match(/(?<=^ {2})\w+ --> \w+$/gm)
      ?.toSorted(),
  ).toEqual(edges.toSorted());
});

test("outside formats/, a manifest's version only picks an engine's semantics", () => {
  const readers = code
    .filter((file) => !isTest(file) && !/^(e2e|web\/protocol\/formats)\//.test(file))
    .filter((file) => /manifest[!?]?\.v\b/i.test(withoutComments(read(file))));
  expect(readers).toEqual([
    'web/client/sdk/results/reduce-step.ts',
    'web/protocol/sandbox/clock-and-seed-semantics.ts',
  ]);
});

test('the kernel knows nothing of pandas or NumPy', () => {
  const wrong = portable.filter((file) => /pandas|numpy/i.test(withoutComments(read(file))));
  expect(wrong).toEqual([]);
});

test('the kernel imports only packages without side effects', () => {
  const pure = new Set([
    'valibot',
    '@msgpack/msgpack',
    'saxes',
    '@noble/hashes/sha2.js',
    '@noble/hashes/hmac.js',
    '@noble/ciphers/chacha.js',
    '@scure/base',
  ]);
  const wrong = portable
    .flatMap(importsOf)
    .filter(({ to }) => !to.startsWith('web/') && !pure.has(to));
  expect(wrong).toEqual([]);
});

function packagesImportedBy(...entries: string[]): string[] {
  const reached = new Set(entries);
  const packages = new Set<string>();
  // The set grows while it is iterated.
  for (const file of reached)
    for (const { to, typeOnly } of importsOf(file)) {
      if (typeOnly || /^(node|virtual):|\.json$|\?raw$/.test(to)) continue;
      if (/^(web|signaling|worker)\//.test(to)) reached.add(to);
      else packages.add(to.split('/', to.startsWith('@') ? 2 : 1).join('/'));
    }
  return [...packages];
}

test('the dependencies are those that the server or the command line imports', () => {
  const manifest = JSON.parse(read('package.json')) as Record<
    'dependencies' | 'optionalDependencies',
    Record<string, string>
  >;
  const installed = Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies });
  expect(installed).toEqual(expect.arrayContaining(packagesImportedBy('signaling/main.ts')));
  // The bundler resolves these when a job is submitted.
  const shims = code.filter((file) => file.startsWith('web/client/bundler/shims/'));
  const polyfills = [
    ...packagesImportedBy(...shims),
    ...Object.values(nodeModules).flatMap(
      (one) => /(?<=require\('(?!node:))[\w-]+/.exec(one) ?? [],
    ),
  ];
  expect(installed).toEqual(expect.arrayContaining(polyfills));
  // The command line's build bundles the others.
  expect([
    ...packagesImportedBy('signaling/main.ts', 'web/terminal/main.ts'),
    ...polyfills,
  ]).toEqual(expect.arrayContaining(installed));
});

test('the kernel has no ambient time, randomness, timer, crypto or page', () => {
  // Other host APIs (fetch, window, crypto.subtle ...) do not compile there, because its tsconfig
  // includes only the language library.
  expect(JSON.parse(read('web/kernel/tsconfig.json'))).toMatchObject({
    include: portableFolders.map((folder) => folder.replace('web', '..')),
    compilerOptions: { lib: ['ES2023'], types: [] },
  });
  const ambient =
    /\b(Date\.now|new Date\b|Date\(|Math\.random|globalThis|setTimeout|setInterval|queueMicrotask|performance\.now|crypto\.subtle)/;
  const wrong = portable.flatMap((file) =>
    withoutComments(read(file))
      .split('\n')
      .filter((line) => ambient.test(line))
      .map((line) => `${file}: ${line.trim()}`),
  );
  expect(wrong).toEqual([]);
});

test('services repeat and sleep through the runtime, and not by hand with `after`', () => {
  // A loop has to store each new timer in the same variable. A one-shot timeout is a constant.
  const storedTimer = /(?<!\bconst \w+ )=\s+[\w.#]+\.after\(/;
  const sleep = /\.after\([^;]*, resolve\)/;
  const wrong = code
    .filter((file) => file.startsWith('web/kernel/services/') && !isTest(file))
    .filter((file) => [storedTimer, sleep].some((one) => one.test(withoutComments(read(file)))));
  // Raft's election and heartbeat share one timer, which is part of the algorithm.
  expect(wrong).toEqual(['web/kernel/services/apps/raft/raft.ts']);
});

test('only site-data.ts uses storage APIs that a browser may block', () => {
  const forbidden =
    /\b(?:localStorage|sessionStorage|indexedDB|caches)\b(?!:)|\bnew BroadcastChannel\b|\bnavigator\.(?:locks|serviceWorker)\b/;
  const wrong = code
    .filter(
      (file) =>
        file.startsWith('web/') && !isTest(file) && file !== 'web/adapters/storage/site-data.ts',
    )
    // Runs only in the profiles of `lull donors`, which never block storage.
    .filter((file) => file !== 'web/client/node/chromium/move-origin.ts')
    .filter((file) => forbidden.test(withoutComments(read(file))));
  expect(wrong).toEqual([]);
});

test('no test is skipped or focused', () => {
  const switchedOff =
    /\b(?:test|it|describe|suite|bench)(?:\.\w+)*\.(?:skip|only|todo|fails|fixme|skipIf|runIf)\b/;
  const wrong = code.filter(isTest).flatMap((file) =>
    read(file)
      .split('\n')
      .filter((line) => switchedOff.test(line))
      .map((line) => `${file}: ${line.trim()}`),
  );
  expect(wrong).toEqual([]);
});

test('no simulation sets a deadline in real time, because it runs at a low priority', () => {
  const deadline = /\btestTimeout\b|\{ timeout: |^ {0,2}\}, [\d_]+\);/m;
  const simulations = code.filter((file) =>
    /^(e2e\/sim|web\/kernel\/integration)\/.*\.test\.ts$/.test(file),
  );
  expect(simulations.filter((file) => deadline.test(read(file)))).toEqual([]);
});

test('no animation runs forever, because each frame costs the donor CPU time', () => {
  const shown = filesUnder('web').filter(
    (file) => /\.(css|tsx?|html)$/.test(file) && !file.endsWith('.test.ts'),
  );
  expect(shown.some((file) => file.endsWith('.css'))).toBe(true);
  const endless =
    /animation[^;]*\binfinite\b|iteration-count: *infinite|repeatCount|iterations: *Infinity/;
  expect(shown.filter((file) => endless.test(readFileSync(path.join(root, file), 'utf8')))).toEqual(
    [],
  );
});

test('no file contains a machine-specific path', () => {
  const places = new RegExp(
    ['work', 'root', 'home/[a-z]', 'Users/[a-z]']
      .map((place) => `(?<![\\w.}/])/${place}/`)
      .join('|'),
  );
  const texts = everything.filter(
    (file) =>
      /\.(ts|tsx|mjs|js|json|md|xml|html|css|yml|yaml|sh|txt)$/.test(file) ||
      file.startsWith('.ci/'),
  );
  expect(texts.filter((file) => places.test(read(file)))).toEqual([]);
});

// Open tabs validate messages with their own schemas. A change that they would refuse needs a new
// `wireVersion`. Otherwise record the new hash, and explain in the commit why they are not affected.
const recorded = {
  version: 23,
  hashes: {
    apps: '55bec229ebeef8a7',
    abuse: 'aa77b9cfc61a1ba1',
    blocks: '9a63bf43c0d854c2',
    directory: 'a0dd500214425d32',
    executor: 'b4ddd7caf75a99e5',
    frame: 'f35b2af241253d8d',
    gossip: 'dd4b92dc110ff29b',
    groups: 'f69d18166cece6db',
    hello: '06301d5ea7812ef9',
    ledger: '2448b6522e8ad32a',
    shards: '6917953a6fad7212',
    membership: 'f2dd597f3f4813eb',
    names: '16cb4ccec7641eac',
    network: 'aab06b1e7ee0714c',
    queue: '63c7926e36ead991',
    tracker: 'ae3e2669eefff43c',
    resources: '174823a737cf4e67',
    scheduler: 'a9893e78f7053b13',
    signed: 'c1b6e25dbab65f56',
    clock: '6251b739367f06ef',
    kernel: '91f50fd2180b758c',
    storage: 'a17165faf99b883d',
    usage: 'dcd3c339b02a1448',
  },
};

test('the wire schemas match their recorded hashes', () => {
  const parts: Record<string, unknown> = {
    hello: { ...schemasOf(hello) },
    frame: {
      ...schemasOf(frame),
      chunkHeaderBytes: frame.chunkHeaderBytes,
      pieces: [frame.fragmentMore, frame.fragmentLast],
    },
    signed: {
      ...schemasOf(denyList),
      ...schemasOf(event),
      ...schemasOf(manifest),
      ...schemasOf(object),
      ...schemasOf(record),
      ...schemasOf(retentionRecord),
    },
    gossip: [listsTopic, namesTopic, statementsTopic, statementRecordSchema],
    directory: schemasOf(directoryProtocol),
    tracker: { ...schemasOf(trackerProtocol), ...remoteOf(trackerContract) },
  };
  for (const contract of [
    blocksContract,
    ledgerContract,
    membershipContract,
    networkContract,
    queueContract,
  ])
    parts[contract.name] = remoteOf(contract);
  for (const contract of [
    abuseContract,
    executorContract,
    groupsContract,
    shardsContract,
    namesContract,
    appsContract,
    resourcesContract,
    schedulerContract,
    usageContract,
    clockContract,
    kernelContract,
    storageContract,
  ])
    parts[contract.name] = remoteOf(contract);
  const hashes = Object.fromEntries(
    Object.entries(parts).map(([name, part]) => [
      name,
      createHash('sha256')
        .update(JSON.stringify(shape(part)))
        .digest('hex')
        .slice(0, 16),
    ]),
  );
  expect({ version: wireVersion, hashes }).toEqual(recorded);
});

test('the protocol page lists the requests that other tabs may send', () => {
  // The requests of apps have a section of their own.
  const listed = /^- `membership`: [^]*?\n\n/m
    .exec(read('docs/internals/protocol.md'))![0]
    .replaceAll(/\([^)]*\)/g, '')
    .split(/^- /m)
    .flatMap((entry) => {
      const [service, resources = ''] = entry.replaceAll('`', '').split(':');
      return resources.split(';').flatMap((text) => {
        const [resource, ...verbs] = text.match(/\w+/g) ?? [];
        return service === 'apps' ? [] : verbs.map((verb) => `${service} ${resource} ${verb}`);
      });
    });
  const declared = [
    abuseContract,
    blocksContract,
    executorContract,
    groupsContract,
    ledgerContract,
    membershipContract,
    namesContract,
    networkContract,
    queueContract,
    resourcesContract,
    schedulerContract,
    shardsContract,
    trackerContract,
    usageContract,
    clockContract,
    kernelContract,
    storageContract,
  ]
    .map(remoteOf)
    .flatMap(({ name, resources }) =>
      Object.entries(resources).flatMap(([resource, operations]) =>
        Object.keys(operations).map((verb) => `${name} ${resource} ${verb}`),
      ),
    );
  expect(listed.toSorted()).toEqual(declared.toSorted());
});

const schemasOf = (module: Record<string, unknown>) =>
  Object.fromEntries(
    Object.entries(module)
      .filter(([name]) => name.endsWith('Schema'))
      .toSorted(([a], [b]) => (a < b ? -1 : 1)),
  );

/** The operations and publications of a service that other tabs can reach. */
function remoteOf({ name, operations, publishes, memberPublications = [] }: Contract) {
  const resources: Record<string, Record<string, unknown>> = {};
  for (const { service: _, name: __, resource, verb, ...declared } of operations) {
    resources[resource] ??= {};
    if (declared.access !== 'local') resources[resource][verb] = declared;
  }
  return {
    name,
    publishes: Object.fromEntries(memberPublications.map((key) => [key, publishes[key]])),
    resources,
  };
}

/** A schema as plain data: what it accepts, without the implementation. */
function shape(part: unknown): unknown {
  if (part instanceof RegExp) return part.source;
  if (Array.isArray(part)) return part.map(shape);
  if (typeof part === 'function' || typeof part === 'undefined') return null;
  if (typeof part !== 'object' || part === null) return part;
  const keys = Object.keys(part).filter(
    (key) => !key.startsWith('~') && typeof (part as Record<string, unknown>)[key] !== 'function',
  );
  return Object.fromEntries(
    keys.toSorted().map((key) => [key, shape((part as Record<string, unknown>)[key])]),
  );
}
