import { expect, test } from 'vitest';
import { provideRandomUUID } from './random-uuid.ts';

test('a context without randomUUID gets distinct version 4 UUIDs', () => {
  const insecure = Object.create({
    getRandomValues: crypto.getRandomValues.bind(crypto),
  }) as Crypto;
  provideRandomUUID(insecure);
  const ids = Array.from({ length: 100 }, () => insecure.randomUUID());
  expect(new Set(ids).size).toBe(100);
  for (const id of ids)
    expect(id).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
});
