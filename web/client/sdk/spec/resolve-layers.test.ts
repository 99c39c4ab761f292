import { expect, test } from 'vitest';
import type { LayerSpec } from '../../api/layer-spec.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { TestGroup } from '../../../kernel/testing/test-group.ts';
import { withResolvedLayers } from './resolve-layers.ts';
import { lullOf } from '../testing/lull-of.ts';

const code = 'export default (call, next) => next(call);';
const sets = {
  readOnly: [{ kind: 'deny', path: '/data', only: 'write' }],
  audit: [
    { kind: 'meter' },
    { kind: 'set', name: 'readOnly' },
    { kind: 'module', path: 'trace.js', code },
  ],
  loop: [{ kind: 'set', name: 'loop' }],
  typo: [{ kind: 'denny' }],
  extra: [{ kind: 'meter' }, { kind: 'deny', path: '/data', olny: 'write' }],
  pathless: [{ kind: 'module', code }],
  many: Array.from({ length: 11 }, () => ({ kind: 'set', name: 'audit' })),
};
const set = (name: string, from = 'layers.json'): LayerSpec => ({ kind: 'set', name, from });

async function submitter() {
  const group = new TestGroup({ seed: 'layers', script: () => 'hang' });
  const peer = await group.start('submitter');
  const stored = await group.clock.finish(lullOf(group, peer).put(JSON.stringify(sets)));
  const spec = {
    name: 'job',
    code: 'tool',
    inputs: { items: [] },
    shared: { 'layers.json': stored, 'notes.txt': 'no JSON' },
  };
  return {
    group,
    peer,
    stored,
    resolve: (...layers: LayerSpec[]) =>
      group.clock.finish(withResolvedLayers(peer.kernel.bus, { ...spec, layers })),
  };
}

test('sets are expanded from a stored object, nest, and bring their modules', async () => {
  const { layers, shared } = await (await submitter()).resolve({ kind: 'record' }, set('audit'));
  expect(layers).toEqual([
    { kind: 'record' },
    { kind: 'meter' },
    ...sets.readOnly,
    { kind: 'module', path: 'trace.js' },
  ]);
  expect(shared).toMatchObject({ 'trace.js': code });
});

test.each<[LayerSpec, string]>([
  [set('constructor'), 'has no set "constructor". It has: readOnly, audit'],
  [set('loop'), 'includes itself'],
  [set('typo'), 'Layer 1 has an invalid "kind".'],
  [set('extra'), 'Layer 2 has an unknown field "olny".'],
  [set('pathless'), 'Layer 1 needs "path".'],
  [set('many'), 'this one has 33'],
  [set('audit', 'absent.json'), 'not among the shared files'],
  [set('audit', 'notes.txt'), 'must be a JSON object'],
  [{ kind: 'set', name: 'audit' }, 'needs "from"'],
  [{ kind: 'module', path: 'absent.js' }, 'not among the shared files'],
  [{ kind: 'module', path: 'notes.txt', code }, 'a different file'],
])('%j is refused', async (layer, message) => {
  await expect((await submitter()).resolve(layer)).rejects.toMatchObject({
    code: 'bad-input',
    message: expect.stringContaining(message),
  });
});

test('the ledger refuses a module that the manifest does not list, since older donors would run without it', async () => {
  const { group, peer, stored } = await submitter();
  const shared = [
    { role: 'data' as const, path: 'late.js', object: stored.object, bytes: stored.size },
  ];
  const job = await group.submit(peer, 1, undefined, false, { v: 3, shared, layers: [] });
  const body = {
    kind: 'setting' as const,
    version: 1,
    layers: [{ kind: 'module' as const, path: 'late.js' }],
  };
  const reply = await group.clock.finish(
    peer.kernel.bus.ask(ledgerContract.createEvent, { job, body }),
  );
  expect(reply).toMatchObject({
    fault: { message: expect.stringContaining('when it was submitted') },
  });
});
