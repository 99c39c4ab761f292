import { expect, it } from 'vitest';
import { hasEphemeralStorage } from './storage-partition.ts';

it.each([
  [['https://notebook.example'], true],
  [['https://lull.example', 'https://notebook.example'], true],
  [['null'], true],
  [['https://lull.example:8443'], false],
])("only WebKit's storage is ephemeral inside %j: %s", (ancestors, isEphemeral) => {
  expect(hasEphemeralStorage(true, 'lull.example', ancestors)).toBe(isEphemeral);
  expect(hasEphemeralStorage(false, 'lull.example', ancestors)).toBe(false);
});
