import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { generatedPages } from './generated-docs.ts';

test.each(Object.entries(generatedPages))(
  '%s is current; `npx vitest run generated-docs -u` writes it',
  (file, generate) =>
    expect(generate()).toMatchFileSnapshot(
      fileURLToPath(new URL(`../../${file}`, import.meta.url)),
    ),
);
