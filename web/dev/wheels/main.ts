// `npm run wheels`: builds each platform's wheels into dist/wheels. The client's wheel is the
// site's own with that platform's WebRTC module. The hosting wheel can also run `lull share` and
// `lull start`.
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { unzipSync } from 'fflate';
import { build, type Rolldown } from 'vite';
import { portableWheelName } from '../../../signaling/http/package-paths.ts';
import { writeFileAtomically } from '../../../signaling/owned-files.ts';
import { ensureReady } from '../../terminal/prepare.mjs';
import { buildVersion } from '../build/build-version.ts';
import {
  commandFolder,
  filesIn,
  packWheel,
  webRtcFolder,
  type Files,
} from '../build/python-wheel.ts';
import { lmdbModule, webRtcModule } from './native-modules.ts';
import { platformName, platforms, platformTag, type Platform } from './platforms.ts';

const root = join(import.meta.dirname, '../../..');
const folder = join(root, 'dist/wheels');
const names = platforms.map(platformName);

const { values, positionals } = parseArgs({
  options: { clients: { type: 'boolean' } },
  allowPositionals: true,
  strict: false,
});
if (
  Object.keys(values).some((name) => name !== 'clients') ||
  positionals.some((name) => !names.includes(name))
) {
  console.error(
    `Usage: npm run wheels -- [--clients] [platform]...\nPlatforms: ${names.join(', ')}`,
  );
  process.exit(2);
}

await ensureReady();
const version = buildVersion();
const client = portablePartOf(await readFile(join(root, 'dist/site', portableWheelName(version))));
const hosting = values.clients ? undefined : await hostingFiles();
await mkdir(folder, { recursive: true });
for (const name of await readdir(folder))
  if (!name.startsWith(`lull-${version}`)) await rm(join(folder, name));

for (const platform of platforms) {
  if (positionals.length > 0 && !positionals.includes(platformName(platform))) continue;
  const webRtc = webRtcModule(platform);
  await write(platform, version, client, webRtc);
  // A longer local version keeps `lull==<version>` from choosing this wheel.
  if (hosting)
    await write(platform, `${version}.site`, hosting, { ...webRtc, ...lmdbModule(platform) });
}

// Where no binary loads, this wheel shares through the relay, and without a store.
if (hosting) await write(undefined, `${version}.site`, hosting, {});

function portablePartOf(wheel: Uint8Array): Files {
  return unzipSync(wheel, {
    filter: ({ name }) => name.startsWith('lull/') && !name.startsWith(webRtcFolder),
  });
}

async function hostingFiles(): Promise<Files> {
  const { output } = (await build({
    configFile: join(root, 'web/dev/build/wheel.config.ts'),
    mode: 'hosting',
    logLevel: 'error',
    build: { write: false },
  })) as Rolldown.RolldownOutput;
  const { source } = output.find(({ fileName }) =>
    fileName.endsWith('.whl'),
  ) as Rolldown.OutputAsset;
  return {
    ...portablePartOf(source as Uint8Array),
    ...filesIn('dist/site', /./, `${commandFolder}/site`),
  };
}

async function write(
  platform: Platform | undefined,
  wheelVersion: string,
  portable: Files,
  native: Record<string, Buffer>,
): Promise<void> {
  const binaries = Object.entries(native).flatMap(([path, bytes]) =>
    path.endsWith('.node') ? [bytes] : [],
  );
  const tag = platform === undefined ? 'any' : platformTag(platform, binaries);
  const { fileName, source } = packWheel({ ...portable, ...native }, wheelVersion, tag);
  // The wheel is written atomically, because a running site may be asked for it.
  await writeFileAtomically(join(folder, fileName), source);
  console.log(`${(source.length / 1e6).toFixed(1).padStart(5)} MB  dist/wheels/${fileName}`);
}
