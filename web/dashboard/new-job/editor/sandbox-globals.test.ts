import { describe, expect, it } from 'vitest';
import { ParsedModule } from '../../../data/text/code/parsed-module.ts';
import { globalDiagnostics } from './sandbox-globals.ts';

const messages = (code: string) =>
  globalDiagnostics(new ParsedModule(code)).map(
    ({ severity, message }) => `${severity}: ${message}`,
  );

describe('diagnostics for globals', () => {
  it('warn about missing globals, unless they are declared in scope', () => {
    expect(messages('{ let fetch; } fetch()')[0]).toMatch(/^warning: fetch is not .* no network/);
    expect(messages('let fetch; fetch()')).toEqual([]);
    expect(messages('JSON.fetch; typeof window; new Blob()')).toEqual([]);
  });
  it('leave to the bundler the globals that it supplies, and all of a module with imports', () => {
    expect(messages('Buffer.from([])')).toEqual([]);
    expect(messages("import 'pngjs'; global.a")).toEqual([]);
  });
  it("flag the donor's clock", () => {
    expect(messages('Date.now()')[0]).toMatch(/^info: Use task.now\(\)/);
    expect(messages('(task) => task.now() + Math.random()')).toEqual([]);
  });
});
