/// <reference types="node" />
// The Python client as a wheel (PEP 427), with the command line that it runs as its gateway. It is
// zipped here, so that building the site needs no Python.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { strToU8 } from 'fflate';
import type { Plugin } from 'vite';
import { zipWheel } from '../../../signaling/http/wheel.ts';
import { buildVersion } from './build-version.ts';

export type Files = Record<string, Uint8Array>;

const root = `${import.meta.dirname}/../../..`;
/** Where lull/_transport/command.py looks. */
export const commandFolder = 'lull/_command';
export const webRtcFolder = `${commandFolder}/node_modules/@node-datachannel`;
const lines = (...all: string[]) => strToU8(all.map((line) => `${line}\n`).join(''));

/** Replaces the output of the command line's build with the wheel that contains it. */
export const pythonWheel = (): Plugin => ({
  name: 'lull:python-wheel',
  enforce: 'post',
  generateBundle(_, bundle) {
    const files: Files = {
      ...filesIn('web/python/lull', /\.py$|^py\.typed$/, 'lull'),
      // npm has installed this machine's binary alone. Other machines use the site's relay, or the
      // wheel for their platform.
      ...filesIn('node_modules/@node-datachannel', /\.(?:node|json)$/, webRtcFolder),
      [`${commandFolder}/package.json`]: lines('{ "type": "module" }'),
    };
    for (const [name, output] of Object.entries(bundle)) {
      const content = output.type === 'chunk' ? output.code : output.source;
      files[`${commandFolder}/terminal/${name}`] = Buffer.from(content);
      delete bundle[name];
    }
    this.emitFile({ type: 'asset', ...packWheel(files, buildVersion(), 'any') });
  },
});

export function packWheel(files: Files, version: string, platformTag: string) {
  const tag = `py3-none-${platformTag}`;
  const hasWebRtc = Object.keys(files).some((path) => path.startsWith(webRtcFolder));
  return {
    fileName: `lull-${version}-${tag}.whl`,
    source: zipWheel({ ...files, ...distInfo(version, tag, hasWebRtc) }, version),
  };
}

export function filesIn(folder: string, pattern: RegExp, destination: string): Files {
  if (!existsSync(`${root}/${folder}`)) return {};
  return Object.fromEntries(
    readdirSync(`${root}/${folder}`, { recursive: true, encoding: 'utf8' })
      .map((path) => path.replaceAll('\\', '/'))
      .filter((path) => pattern.test(path) && statSync(`${root}/${folder}/${path}`).isFile())
      .toSorted()
      .map((path) => [`${destination}/${path}`, readFileSync(`${root}/${folder}/${path}`)]),
  );
}

/** The WebRTC module contains libdatachannel, which has a licence of its own. */
function distInfo(version: string, tag: string, hasWebRtc: boolean): Files {
  const project = readFileSync(`${root}/web/python/pyproject.toml`, 'utf8');
  const field = (key: string) => new RegExp(`^${key} = \\[?"(.*)"]?$`, 'm').exec(project)![1]!;
  const folder = `lull-${version}.dist-info`;
  return {
    [`${folder}/licenses/LICENSE`]: readFileSync(`${root}/LICENSE`),
    [`${folder}/METADATA`]: lines(
      'Metadata-Version: 2.4',
      'Name: lull',
      `Version: ${version}`,
      `Summary: ${field('description')}`,
      `Requires-Python: ${field('requires-python')}`,
      `License-Expression: ${field('license')}${hasWebRtc ? ' AND MPL-2.0' : ''}`,
      'License-File: LICENSE',
      'Provides-Extra: deno',
      `Requires-Dist: ${field('deno')} and extra == 'deno'`,
    ),
    [`${folder}/entry_points.txt`]: lines('[console_scripts]', `lull = ${field('lull')}`),
    [`${folder}/WHEEL`]: lines(
      'Wheel-Version: 1.0',
      'Generator: lull',
      `Root-Is-Purelib: ${tag.endsWith('-any')}`,
      `Tag: ${tag}`,
    ),
  };
}
