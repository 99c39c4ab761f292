// Points an old test's imports of private modules to where these are today. Public names are left
// alone, so that a test fails if one has gone.
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { currentFiles, root, type PastTree } from './history.ts';

const sourcesOf = (pattern: RegExp): [file: string, source: string][] =>
  currentFiles()
    .filter((file) => pattern.test(file))
    .map((file) => [file, readFileSync(join(root, file), 'utf8')]);

const exported = sourcesOf(/^(web|worker|signaling)\/.*\.ts$/).flatMap(([file, source]) =>
  Array.from(
    source.matchAll(/^export (?:const|class|(?:async )?function\*?) (\w+)/gm),
    ([, name]) => ({ name, file }),
  ),
);

export function withMovedModules(source: string, file: string, past: PastTree): string {
  const folder = posix.dirname(file);
  const relative = (path: string): string => `./${posix.relative(folder, path)}`;
  /**
   * Returns today's import of a name, or none if its module has gone, so that only the tests that
   * use it fail.
   */
  function importFrom(path: string, name: string): string[] {
    const definers = exported.filter((one) => one.name === name);
    const module = definers.length === 1 ? definers[0]!.file : past.currentPath(path);
    return module === undefined ? [] : [`import { ${name} } from '${relative(module)}';`];
  }
  return source
    .replaceAll(/^import \{([^}]+)\} from '(\.[^']+)';/gm, (_, names: string, target: string) =>
      Array.from(names.match(/\w[\w ]*\w|\w/g) ?? [])
        .flatMap((name) => importFrom(posix.join(folder, target), name))
        .join(' '),
    )
    .replaceAll(/(?<=from '|import\('|mock\('|URL\(')\.[^'?]+/g, (target) => {
      const path = posix.join(folder, target);
      const moved = past.currentPath(path) ?? path;
      return moved === path ? target : relative(moved);
    });
}

const fileOf = (module: string): string => `web/python/${module.replaceAll('.', '/')}.py`;
const moduleOf = (file: string): string =>
  file.slice('web/python/'.length, -'.py'.length).replaceAll('/', '.');

const pythonSources = new Map(
  sourcesOf(/^web\/python\/lull(_worker)?\/.*\.py$/).map(([file, source]) => [
    moduleOf(file),
    source,
  ]),
);

function currentModule(module: string, past: PastTree): string | undefined {
  const file = past.currentPath(fileOf(module));
  return file && moduleOf(file);
}

/**
 * Returns today's import of a name, or none if the name has gone, so that only the tests that use
 * it fail.
 */
function importOf(module: string, name: string, past: PastTree): string[] {
  if (module === 'lull' && !name.startsWith('_')) return [`from lull import ${name}`];
  const submodule = currentModule(`${module}.${name}`, past);
  if (submodule !== undefined) return [`import ${submodule} as ${name}`];
  const definition = new RegExp(
    `^(?:def |class |(?:\\w+, )*)(_?${name.replace(/^_/, '')})[(:, ]`,
    'm',
  );
  const definitions = [...pythonSources].flatMap(([definer, source]) => {
    const current = definition.exec(source)?.[1];
    return current === undefined ? [] : { definer, current };
  });
  const moved = currentModule(module, past);
  const found =
    definitions.length === 1 ? definitions : definitions.filter(({ definer }) => definer === moved);
  return found.map(({ definer, current }) => `from ${definer} import ${current} as ${name}`);
}

export function withMovedPythonModules(source: string, past: PastTree): string {
  const imports = /\bfrom (lull(?:_worker)?(?:\.\w+)*) import (\w+(?:, \w+)*)$/gm;
  const dottedName = /(?<!from |import )\blull(?:_worker)?(?:\.\w+)+/g;
  return source
    .replaceAll(imports, (_, module: string, names: string) => {
      const statements = names.split(', ').flatMap((name) => importOf(module, name, past));
      return statements.join('; ') || 'pass';
    })
    .replaceAll(dottedName, (name) => {
      const names = name.split('.');
      for (let length = names.length; length > 1; length--) {
        const module = currentModule(names.slice(0, length).join('.'), past);
        if (module !== undefined) return [module, ...names.slice(length)].join('.');
      }
      return name;
    });
}
