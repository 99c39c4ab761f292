import { describe, expect, it } from 'vitest';
import { globalDiagnostics, type NameUse } from './sandbox-globals.ts';

const seen = (name: string, of: string | null = null): NameUse => ({
  name,
  from: 0,
  to: name.length,
  of,
});
const message = (names: readonly NameUse[], declared: readonly string[] = []) =>
  globalDiagnostics(names, new Set(declared)).map(
    ({ severity, message }) => `${severity}: ${message}`,
  );

describe('diagnostics for globals', () => {
  it('warn about missing globals, unless the code declares them', () => {
    expect(message([seen('fetch')])[0]).toMatch(/^warning: There is no network/);
    expect(message([seen('fetch')], ['fetch'])).toEqual([]);
    expect(message([seen('fetch', 'mine'), seen('toString')])).toEqual([]);
  });
  it('flag unseeded randomness', () => {
    expect(message([seen('random', 'Math')])[0]).toMatch(/^info: Use task.random\(\)/);
    expect(message([seen('random', 'task')])).toEqual([]);
  });
});
