import { expect, test, vi } from 'vitest';
import { publicNetwork } from '../../lib/identity/network-key-derivation.ts';
import { supportOf } from './stoppable-code.ts';
import { WebKitWasm } from './webkit-wasm.ts';

function profile() {
  const stored = new Map<string, string>();
  const storage = {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => void stored.set(key, value),
    removeItem: (key: string) => void stored.delete(key),
  };
  const page = new EventTarget();
  const selfTest = () => Promise.reject(new Error('The script did not load.'));
  const open = (network: string, isMobile = false) =>
    new WebKitWasm(selfTest, network, isMobile, storage, page);
  return { stored, page, open };
}

test('it is on by default only in a private network, and not on a phone', () => {
  const { open } = profile();
  const tabs = [open('lab'), open('lab', true), open(publicNetwork)];
  expect(tabs.map((tab) => tab.isAllowed())).toEqual([true, false, false]);
});

test('a choice holds for one network, in later pages and in open ones', () => {
  const { stored, page, open } = profile();
  const [other, onChoice] = [open('lab'), vi.fn<() => void>()];
  other.onChoice(onChoice);
  open('lab').allow(false);
  for (const [key, newValue] of stored)
    page.dispatchEvent(Object.assign(new Event('storage'), { key, newValue }));
  expect(onChoice).toHaveBeenCalledOnce();
  const allowed = [other, open('lab'), open('club')].map((tab) => tab.isAllowed());
  expect([...allowed, open('club').isAllowed('lab')]).toEqual([false, false, true, false]);
});

test('a self-test that cannot run has failed', async () => {
  const tab = profile().open('lab');
  expect(await tab.stopMethod()).toBe('none');
  expect(supportOf(tab)).toBe('only-javascript');
});
