// Edits that fit old tests to today's harness, private names and messages. Each saves tests of a
// program's behaviour from becoming exceptions, and none may change a program or its expected
// result.
import { releases, type ReleaseName } from '../harness/past-releases.ts';
import type { Adaptation } from './adaptations/adaptation.ts';
import { forLocalPools } from './adaptations/local-pools.ts';
import { forPython } from './adaptations/python.ts';
import { forTypeScript } from './adaptations/typescript.ts';
import { forWording } from './adaptations/wording.ts';

function adaptationsFor(commit: string): Adaptation[] {
  const names = Object.keys(releases) as ReleaseName[];
  return names
    .slice(names.findIndex((name) => releases[name] === commit))
    .flatMap((name) =>
      [forTypeScript, forPython, forLocalPools, forWording].flatMap((upTo) => upTo[name] ?? []),
    );
}

export const adapted = (source: string, path: string, commit: string): string =>
  adaptationsFor(commit).reduce(
    (text, { file, from, to }) => (file.test(path) ? text.replace(from, to) : text),
    source,
  );
