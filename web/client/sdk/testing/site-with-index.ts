// Starts a site with a few Python packages of its own, in front of a mock index.
import { wheelOf, type MockWheel } from '../../../../signaling/testing/mock-registry.ts';
import { siteWithRegistry } from '../../../../signaling/testing/site-with-registry.ts';
import { packagesPath, type LockFile } from '../../../data/values/python/pyodide-lock-file.ts';
import { compiledWheelName } from './fake-wheel.ts';

/** A release such as 'a 1.0', with a module of its name. */
export function release(title: string, more: Partial<MockWheel> = {}): MockWheel {
  const [name, version] = title.split(' ') as [string, string];
  return { name, version, files: { [`${name}.py`]: '' }, ...more };
}

const ofSite = [
  release('fast 1.0', { filename: compiledWheelName('fast'), requires: ['six>=1'] }),
  release('lonely 1.0', { filename: compiledWheelName('lonely') }),
  release('six 1.0', { filename: 'six-1.0-py3-none-any.whl' }),
  release('absent 1.0', { filename: 'absent-1.0-py3-none-any.whl' }),
];

const lock: LockFile = {
  info: { python: '3.14.2', abi_version: '2026_0' },
  packages: Object.fromEntries(
    ofSite.map(({ name, version, filename }) => [
      name,
      { name, version, file_name: filename!, sha256: '', imports: [name], depends: [] },
    ]),
  ),
};

/** The site has the compiled `fast` and `lonely` and the pure `six`, and lists `absent` without having it. */
export async function siteWithIndex(pypi: readonly MockWheel[], env: Record<string, string> = {}) {
  const site = await siteWithRegistry({ pypi }, { env });
  async function request(path: string, init?: RequestInit): Promise<Response> {
    if (!path.startsWith(packagesPath)) return site.request(path, init);
    if (path.endsWith('.json')) return Response.json(lock);
    const wheel = ofSite.find(
      ({ name, filename }) => name !== 'absent' && path.endsWith(filename!),
    );
    return wheel ? new Response(wheelOf(wheel) as BodyInit) : new Response('', { status: 404 });
  }
  return { mock: site.mock, request };
}
