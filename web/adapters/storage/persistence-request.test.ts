import { expect, it, vi } from 'vitest';
import { durableStorage } from './persistence-request.ts';

const browser = (persisted: boolean, answer: () => Promise<boolean>) => ({
  persisted: vi.fn<() => Promise<boolean>>(() => Promise.resolve(persisted)),
  persist: vi.fn<() => Promise<boolean>>(answer),
});

it('does not request persistence by itself', async () => {
  const storage = browser(false, () => Promise.resolve(true));
  const durable = durableStorage(storage);
  await storage.persisted.mock.results[0]!.value;
  expect(storage.persist).not.toHaveBeenCalled();
  expect(durable.state()).toBe('not-asked');
});

it('detects an earlier grant, and does not request again', async () => {
  const storage = browser(true, () => Promise.resolve(true));
  const durable = durableStorage(storage);
  await storage.persisted.mock.results[0]!.value;
  await durable.ask();
  expect(durable.state()).toBe('kept');
  expect(storage.persist).not.toHaveBeenCalled();
});

it('requests once per page load, and again only when forced', async () => {
  const storage = browser(false, () => Promise.resolve(false));
  const durable = durableStorage(storage);
  const seen = vi.fn<() => void>();
  durable.subscribe(seen);
  await durable.ask();
  await durable.ask();
  expect(storage.persist).toHaveBeenCalledTimes(1);
  expect(durable.state()).toBe('refused');
  expect(seen).toHaveBeenCalledTimes(1);
  storage.persist.mockResolvedValue(true);
  await durable.ask(true);
  expect(durable.state()).toBe('kept');
});

it('tolerates browsers that lack the API or throw', async () => {
  const none = durableStorage(undefined);
  await none.ask();
  expect(none.state()).toBe('unknown');
  const broken = durableStorage(browser(false, () => Promise.reject(new Error('private window'))));
  await broken.ask();
  expect(broken.state()).toBe('unknown');
});
