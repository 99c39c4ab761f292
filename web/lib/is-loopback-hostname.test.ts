import { expect, test } from 'vitest';
import { isLoopbackHostname } from './is-loopback-hostname.ts';

test.each([
  'http://localhost:8787',
  'http://lull.localhost',
  'http://127.0.0.1:1',
  'http://127.1',
  'http://[::1]:8787',
])('nobody else can open %s', (url) => {
  expect(isLoopbackHostname(new URL(url).hostname)).toBe(true);
});

test.each([
  'https://192.168.1.20:8787',
  'https://lull.example',
  'https://localhost.example',
  'https://127.0.0.1.example',
  'https://[fd00::1]',
])('others may open %s', (url) => {
  expect(isLoopbackHostname(new URL(url).hostname)).toBe(false);
});
