import { expect, test } from 'vitest';
import { relayOnly } from './relay-only-setting.ts';

function texts() {
  const stored = new Map<string, string>();
  return {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => void stored.set(key, value),
  };
}

test('relay-only persists until disabled', () => {
  const storage = texts();
  const visit = () => relayOnly(storage, new EventTarget());
  expect(visit().isOn()).toBe(false);
  visit().choose(true);
  expect(visit().isOn()).toBe(true);
  visit().choose(false);
  expect(visit().isOn()).toBe(false);
});

test('relay-only applies even if it cannot be stored', () => {
  const setItem = () => {
    throw new Error('full');
  };
  const relay = relayOnly({ ...texts(), setItem }, new EventTarget());
  relay.choose(true);
  expect(relay.isOn()).toBe(true);
});

test('follows a change in another tab, but not the clearing of site data', () => {
  const page = new EventTarget();
  const relay = relayOnly(texts(), page);
  const told: boolean[] = [];
  relay.onChange(() => told.push(relay.isOn()));
  const elsewhere = (key: string | null, newValue: string | null) =>
    page.dispatchEvent(Object.assign(new Event('storage'), { key, newValue }));
  elsewhere('lull-relay-only', 'true');
  elsewhere('lull-relay-only', null);
  elsewhere(null, null);
  expect(told).toEqual([true]);
  elsewhere('lull-relay-only', 'false');
  expect(told).toEqual([true, false]);
});
