import { expect, test, vi } from 'vitest';
import { participantMark } from '../../lib/identity/participant-mark.ts';
import { participationIn } from './participation.ts';

function texts() {
  const stored = new Map<string, string>();
  return {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => void stored.set(key, value),
  };
}

test('taking part is remembered, for that network alone', () => {
  const storage = texts();
  const visit = (network: string) => participationIn(network, storage, new EventTarget());
  expect(visit('club').hasBegun()).toBe(false);
  visit('club').begin();
  expect([visit('club').hasBegun(), visit('public').hasBegun()]).toEqual([true, false]);
});

test('a tab follows another tab of its network, once', () => {
  const page = new EventTarget();
  const listener = vi.fn<() => void>();
  participationIn('club', texts(), page).onBegun(listener);
  const elsewhere = (key: string | null, newValue: string | null) =>
    page.dispatchEvent(Object.assign(new Event('storage'), { key, newValue }));
  elsewhere('lull-takes-part~public', 'true');
  elsewhere(null, null);
  expect(listener).not.toHaveBeenCalled();
  elsewhere('lull-takes-part~club', 'true');
  elsewhere('lull-takes-part~club', 'true');
  expect(listener).toHaveBeenCalledOnce();
});

test('a browser that a program drives takes part from the start', () => {
  const page = Object.assign(new EventTarget(), { [participantMark]: true });
  expect(participationIn('club', texts(), page).hasBegun()).toBe(true);
});
